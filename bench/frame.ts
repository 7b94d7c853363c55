import { mkdir, readFile, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';

import { ROOT } from './build';
import { currentCommit, machineFacts } from './machine';
import { factLines } from './markdown';
import type { Part } from './options';
import type { RunFacts } from './results';

export const RESULTS = path.join(__dirname, 'results');
const BUILD = path.join(__dirname, 'build');

/** Each part has a section of its name in one of these. */
const PAGES: Readonly<Record<Part, string>> = {
  throughput: 'latest',
  brokers: 'latest',
  threads: 'latest',
  targets: 'groups',
  rebalance: 'groups',
  migration: 'groups',
  load: 'costs',
  metrics: 'costs',
  admin: 'costs',
  monitor: 'costs',
  embedded: 'costs',
};

/** What a part gets for its results. */
export interface Frame {
  /** Adds the facts of the run, and writes all to build/, so that no later failure loses it. */
  readonly keep: <T extends object>(figures: T) => Promise<T & RunFacts>;
  /** Saves the part's section if the run is saved, and prints it unless more will follow. */
  readonly publish: (facts: RunFacts, text: string, isFinal?: boolean) => Promise<void>;
}

export async function frameOf(part: Part, isSaved: boolean): Promise<Frame> {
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
    async publish(facts, text, isFinal = true) {
      const heading = `## ${part}\n`;
      const section = [heading, ...factLines(facts), '', text.trim(), '\n'].join('\n');
      if (isFinal) process.stdout.write(section);
      if (!isSaved) return;
      const file = path.join(RESULTS, `${PAGES[part]}.md`);
      const sections = (await readFile(file, 'utf8')).split(/^(?=## )/m);
      const at = sections.findIndex((one) => one.startsWith(heading));
      sections[at < 0 ? sections.length : at] = section;
      await writeFile(file, `${sections.map((one) => one.trim()).join('\n\n')}\n`);
    },
  };
}
