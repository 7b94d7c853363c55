import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { COMPARISONS, UsageError, type Part } from './options';
import { figuresSectionOf, verdictsSectionOf, withoutFailuresSection, withSection } from './page';
import type { Report, RunFacts } from './results';

/** The page in results/ that has each part's figures. Null for parts that only compare with an earlier commit. */
const PAGES: Readonly<Record<Part, string | null>> = {
  peers: 'latest',
  throughput: 'latest',
  workloads: 'latest',
  brokers: 'latest',
  threads: 'latest',
  regression: null,
  targets: 'groups',
  rebalance: 'groups',
  migration: 'groups',
  deploys: 'groups',
  load: 'costs',
  metrics: 'costs',
  admin: 'costs',
  monitor: 'costs',
  startup: null,
};

/** The sections that a saved run writes, by the name of their page. */
export function savedSectionsOf(
  part: Part,
  isCompared: boolean,
  facts: RunFacts,
  report: Report,
): Map<string, string> {
  const sections = new Map<string, string>();
  // A run without the other clients must not replace their figures.
  const page = COMPARISONS.includes(part) && !isCompared ? null : PAGES[part];
  if (page !== null) sections.set(page, figuresSectionOf(part, facts, report));
  const { checks, failures = [] } = report;
  if (checks.length > 0 || failures.length > 0) sections.set('gate', verdictsSectionOf(part, facts, report));
  return sections;
}

/** Writes one run of one part to the pages in a folder. */
export class SavedPages {
  readonly #folder: string;
  readonly #part: Part;
  readonly #isCompared: boolean;
  #lastReport: Report | null = null;

  constructor(folder: string, part: Part, isCompared: boolean) {
    this.#folder = folder;
    this.#part = part;
    this.#isCompared = isCompared;
  }

  async save(facts: RunFacts, report: Report, isFinal: boolean): Promise<void> {
    this.#lastReport = report;
    const sections = savedSectionsOf(this.#part, this.#isCompared, facts, report);
    for (const [page, section] of sections) await this.#update(page, (text) => withSection(text, section));
    // A run without limits or failures has no section in gate.md, so an earlier failure would stay there for good.
    if (isFinal && !sections.has('gate'))
      await this.#update('gate', (text) => withoutFailuresSection(text, this.#part));
  }

  /** Records the error that has ended the run. If the run has saved no figures yet, the earlier ones stay. */
  async saveError(facts: RunFacts, error: unknown): Promise<void> {
    if (error instanceof UsageError) return;
    const last = this.#lastReport;
    const failures = [...(last?.failures ?? []), `the part did not finish: ${String(error)}`];
    if (last !== null) return this.save(facts, { ...last, failures }, true);
    const section = verdictsSectionOf(this.#part, facts, { checks: [], failures });
    await this.#update('gate', (text) => withSection(text, section));
  }

  async #update(page: string, change: (text: string) => string): Promise<void> {
    const file = path.join(this.#folder, `${page}.md`);
    await writeFile(file, change(await readFile(file, 'utf8')));
  }
}
