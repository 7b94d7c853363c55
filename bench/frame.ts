import { mkdir, readFile, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';

import { BUILD, ROOT } from './build';
import { failsRun } from './limits';
import { currentCommit, machineFacts } from './machine';
import { COMPARISONS, type BenchOptions, type Part } from './options';
import { sectionOf, withSection } from './page';
import type { Report, RunFacts } from './results';

export const RESULTS = path.join(__dirname, 'results');

/** Each part has a section of its name in one of these. */
const PAGES: Readonly<Record<Part, string>> = {
  peers: 'latest',
  throughput: 'latest',
  workloads: 'latest',
  brokers: 'latest',
  threads: 'latest',
  regression: 'latest',
  targets: 'groups',
  rebalance: 'groups',
  migration: 'groups',
  deploys: 'groups',
  load: 'costs',
  metrics: 'costs',
  admin: 'costs',
  monitor: 'costs',
  startup: 'costs',
};

/** A run without the other clients must not replace their figures. */
export function pageOf(part: Part, isCompared: boolean): string {
  return `${COMPARISONS.includes(part) && !isCompared ? 'gate' : PAGES[part]}.md`;
}

/** The limits of a part that has a comparison stand in gate.md, so the comparison saves only those that it fails. */
export function savedReportOf(part: Part, isCompared: boolean, report: Report): Report {
  if (!isCompared || !COMPARISONS.includes(part)) return report;
  return { ...report, checks: report.checks.filter(failsRun) };
}

/** What a part gets for its results. */
export interface Frame {
  /** Adds the facts of the run, and writes all to build/, so that no later failure loses it. */
  readonly keep: <T extends object>(figures: T) => Promise<T & RunFacts>;
  /** Saves the part's section if the run is saved, and prints it unless more will follow. */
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
      if (isFinal) process.stdout.write(`${sectionOf(part, facts, report)}\n`);
      if (!isSaved) return;
      const section = sectionOf(part, facts, savedReportOf(part, isCompared, report));
      const file = path.join(RESULTS, pageOf(part, isCompared));
      await writeFile(file, withSection(await readFile(file, 'utf8'), section));
    },
  };
}
