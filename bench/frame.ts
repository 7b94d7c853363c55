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

/** The functions with which a part of the benchmark stores and publishes its results. */
export interface Frame {
  /** Adds the facts of the run to the figures, and writes both to build/, so that a later failure cannot lose them. */
  readonly keep: <T extends object>(figures: T) => Promise<T & RunFacts>;
  /** Saves the part's sections if the run is saved, and prints the report unless more will follow. */
  readonly publish: (facts: RunFacts, report: Report, isFinal?: boolean) => Promise<void>;
  /** Saves the error that has ended the part, if the run is saved. */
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
