import { execFile } from 'node:child_process';
import { readdir, readFile } from 'node:fs/promises';
import os from 'node:os';
import { promisify } from 'node:util';

import { findJavaTool } from '../spec/support/cluster/javaTools';

export interface MachineFacts {
  readonly cores: number;
  readonly processor: string;
  readonly memoryGib: number;
  readonly system: string;
  readonly node: string;
  readonly java: string;
  readonly loadBefore: readonly number[];
  readonly loadAfter: readonly number[];
}

const run = promisify(execFile);

export async function machineFacts(loadBefore: readonly number[]): Promise<MachineFacts> {
  const { stderr } = await run(findJavaTool('java'), ['-version']);
  return {
    cores: os.cpus().length,
    processor: os.cpus()[0]?.model.trim() ?? 'unknown',
    memoryGib: Math.round(os.totalmem() / 2 ** 30),
    system: os.type(),
    node: process.versions.node,
    java: /"(.*?)"/.exec(stderr)?.[1] ?? 'unknown',
    loadBefore,
    loadAfter: os.loadavg(),
  };
}

/** The current commit, with "+" if files of the package or the bench have uncommitted changes. */
export async function currentCommit(root: string): Promise<string> {
  const { stdout: commit } = await run('git', ['rev-parse', '--short', 'HEAD'], { cwd: root });
  const paths = ['lib', 'bench', 'package.json', ':(exclude)bench/results'];
  const { stdout: changes } = await run('git', ['status', '--porcelain', '--', ...paths], { cwd: root });
  return `${commit.trim()}${changes.trim() === '' ? '' : '+'}`;
}

/** Processor time of all processes on the machine since it booted. */
export function machineCpuMs(): number {
  return os.cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0);
}

const TICK_MS = 10;

/** Processor time of a process since its start; 0 without /proc. */
export async function processCpuMs(pid: number): Promise<number> {
  return cpuMsIn(await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => ''));
}

/**
 * Returns the CPU time of a process's live threads. A JVM's JIT compiler threads are left out, because their work
 * depends on what the JVM has run before.
 */
export async function workingCpuMs(pid: number): Promise<number> {
  const threads = await readdir(`/proc/${pid}/task`).catch(() => []);
  const times = await Promise.all(
    threads.map(async (id) => {
      const read = (file: string) => readFile(`/proc/${pid}/task/${id}/${file}`, 'utf8').catch(() => '0');
      // schedstat counts nanoseconds. The clock ticks in stat are too coarse for many threads with little work.
      const [name, schedule] = await Promise.all([read('comm'), read('schedstat')]);
      return name.includes('CompilerThre') ? 0 : parseInt(schedule) / 1e6;
    }),
  );
  return times.reduce((sum, ms) => sum + ms, 0);
}

function cpuMsIn(text: string): number {
  // The program name is in parentheses and may contain spaces, so count from the closing parenthesis. User and system
  // time are the 12th and 13th fields after the name.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[11] ?? 0) + Number(fields[12] ?? 0)) * TICK_MS;
}
