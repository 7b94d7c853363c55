import { mkdir, readFile, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';

import { BUILD, ROOT } from './build';
import { currentCommit, machineFacts } from './machine';
import { COMPARISONS, type BenchOptions, type Part } from './options';
import { figuresSectionOf, printoutOf, verdictsSectionOf, withSection } from './page';
import type { Report, RunFacts } from './results';

export const RESULTS = path.join(__dirname, 'results');

/** The page with each part's figures. A part that only compares with an earlier commit publishes none. */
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
  if (report.checks.length > 0) sections.set('gate', verdictsSectionOf(part, facts, report.checks));
  return sections;
}

/** What a part gets for its results. */
export interface Frame {
  /** Adds the facts of the run, and writes all to build/, so that no later failure loses it. */
  readonly keep: <T extends object>(figures: T) => Promise<T & RunFacts>;
  /** Saves the part's sections if the run is saved, and prints the report unless more will follow. */
  readonly publish: (facts: RunFacts, report: Report, isFinal?: boolean) => Promise<void>;
}

export async function frameOf(part: Part, { isSaved, isCompared }: BenchOptions): Promise<Frame> {
  const [started, commit] = [new Date(), await currentCommit(ROOT)];
  const machine = await machineFacts(os.loadavg());
  const args = process.argv.slice(2);
  await mkdir(BUILD, { recursive: true });
  return {
    async keep(figures) {
      const results = {
        date: started.toISOString().slice(0, 10),
        commit,
        command: ['npm run bench', ...(args.length > 0 ? ['--', ...args] : [])].join(' '),
        tookMinutes: (Date.now() - started.getTime()) / 60_000,
        machine: { ...machine, loadAfter: os.loadavg() },
        ...figures,
      };
      await writeFile(path.join(BUILD, `${part}-${started.getTime()}.json`), JSON.stringify(results));
      return results;
    },
    async publish(facts, report, isFinal = true) {
      if (isFinal) process.stdout.write(`${printoutOf(part, facts, report)}\n`);
      if (!isSaved) return;
      for (const [page, section] of savedSectionsOf(part, isCompared, facts, report)) {
        const file = path.join(RESULTS, `${page}.md`);
        await writeFile(file, withSection(await readFile(file, 'utf8'), section));
      }
    },
  };
}
