import { mkdir, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';

import { BUILD, ROOT } from './build';
import { currentCommit, machineFacts } from './machine';
import type { BenchOptions, Part } from './options';
import { printoutOf } from './page';
import type { Report, RunFacts } from './results';
import { SavedPages } from './SavedPages';

export const RESULTS = path.join(__dirname, 'results');

/** The functions with which a benchmark, such as `throughput`, stores and publishes its results. */
export interface Frame {
  /**
   * Adds the date, commit and machine details to `figures`, and returns the result. Also writes it to build/ as JSON,
   * so that the measurements survive a later failure.
   */
  readonly keep: <T extends object>(figures: T) => Promise<T & RunFacts>;
  /**
   * Prints the report, unless `isFinal` is false. In a full run or with --save, also updates the Markdown reports in
   * results/.
   */
  readonly publish: (facts: RunFacts, report: Report, isFinal?: boolean) => Promise<void>;
  /** In a full run or with --save, records the error that ended the benchmark in the Markdown reports in results/. */
  readonly publishError: (error: unknown) => Promise<void>;
}

export async function frameOf(part: Part, { isSaved, isCompared }: BenchOptions): Promise<Frame> {
  const [started, commit] = [new Date(), await currentCommit(ROOT)];
  const machine = await machineFacts(os.loadavg());
  const args = process.argv.slice(2);
  await mkdir(BUILD, { recursive: true });
  const pages = isSaved ? new SavedPages(RESULTS, part, isCompared) : null;
  const currentFacts = (): RunFacts => ({
    date: started.toISOString().slice(0, 10),
    commit,
    command: ['npm run bench', ...(args.length > 0 ? ['--', ...args] : [])].join(' '),
    tookMinutes: (Date.now() - started.getTime()) / 60_000,
    machine: { ...machine, loadAfter: os.loadavg() },
  });
  return {
    async keep(figures) {
      const results = { ...currentFacts(), ...figures };
      await writeFile(path.join(BUILD, `${part}-${started.getTime()}.json`), JSON.stringify(results));
      return results;
    },
    async publish(facts, report, isFinal = true) {
      if (isFinal) process.stdout.write(`${printoutOf(part, facts, report)}\n`);
      await pages?.save(facts, report, isFinal);
    },
    async publishError(error) {
      await pages?.saveError(currentFacts(), error);
    },
  };
}
