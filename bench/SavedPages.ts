import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { COMPARISONS, UsageError, type Part } from './options';
import { figuresSectionOf, verdictsSectionOf, withoutFailuresSection, withSection } from './page';
import type { Report, RunFacts } from './results';

/**
 * For each benchmark, the name of the Markdown report in results/ that shows its figures. Null for benchmarks that only
 * compare with an earlier commit.
 */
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
  jobs: 'costs',
};

/** Returns the Markdown sections to save for one run of a benchmark, keyed by the name of the report in results/. */
export function savedSectionsOf(
  part: Part,
  isCompared: boolean,
  facts: RunFacts,
  report: Report,
): Map<string, string> {
  const sections = new Map<string, string>();
  // COMPARISONS lists the benchmarks whose saved reports include figures for other Kafka clients. Do not overwrite such
  // a report if this run did not measure those clients.
  const page = COMPARISONS.includes(part) && !isCompared ? null : PAGES[part];
  if (page !== null) sections.set(page, figuresSectionOf(part, facts, report));
  const { checks, failures = [] } = report;
  if (checks.length > 0 || failures.length > 0) sections.set('gate', verdictsSectionOf(part, facts, report));
  return sections;
}

/** Saves the results of one run of a benchmark, such as `throughput`, in the Markdown reports in `folder`. */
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
    // gate.md lists each benchmark's pass/fail results. A run with no checks and no failures writes nothing to that
    // file, so a failure that an earlier run recorded there must be removed explicitly.
    if (isFinal && !sections.has('gate'))
      await this.#update('gate', (text) => withoutFailuresSection(text, this.#part));
  }

  /**
   * Records the error that ended the run. If this run has saved no figures yet, the previous run's figures are kept.
   */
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
