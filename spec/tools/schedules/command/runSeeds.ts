import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { mkdir, mkdtemp } from 'node:fs/promises';
import path from 'node:path';

import type { ClusterKind } from '../../../support/cluster/clusterKinds';
import type { Edit } from '../../../support/Edit';
import { withDeadline } from '../../../support/waitFor';
import type { Job, Result } from '../play/serveSeeds';
import { bundle, ROOT } from './bundle';

const FOLDER = path.join(ROOT, 'build', 'schedules');
/** The timeout for one seed. Only a seed that hangs should reach it. */
export const SEED_LIMIT_MS = 540_000;

export interface Run {
  readonly cluster: ClusterKind;
  readonly seeds: readonly number[];
  /** How many seeds are played at once. */
  readonly parallel: number;
  /** A deliberate defect to compile into the package. */
  readonly defect?: { readonly name: string; readonly edits: readonly Edit[] } | undefined;
  /** The Git commit whose version of the library the members run. Default: the working tree. */
  readonly commit?: string | undefined;
  readonly keepsTraces?: boolean;
  /**
   * Whether to count how many rule violations were excused by each exception in check/exceptions. Counting them takes
   * longer than checking the rules.
   */
  readonly countsExceptions?: boolean;
  /** Called after each seed. Return 'stop' to prevent more seeds from starting. */
  readonly onResult?: (result: Result) => 'continue' | 'stop';
}

export function seedRange(from: number, count: number, step = 1): number[] {
  return Array.from({ length: count }, (_, index) => from + index * step);
}

export function hasFailed({ error, violations, deliveries }: Result): boolean {
  return error !== null || violations.length > 0 || deliveries === 0;
}

/** Plays seeds in worker processes. The results are sorted by seed. */
export async function runSeeds({
  cluster,
  seeds,
  parallel,
  defect,
  commit,
  keepsTraces = false,
  countsExceptions = false,
  onResult,
}: Run): Promise<Result[]> {
  await mkdir(FOLDER, { recursive: true });
  const folder = await mkdtemp(path.join(FOLDER, 'program-'));
  const cleanUp = (): void => rmSync(folder, { recursive: true, force: true });
  const program = path.join(folder, 'main.js');
  const source = (file: string): string => path.join(__dirname, '..', file);
  // Faults cause many errors, and capturing their stack traces is slow. So stack traces are captured only when a single
  // seed is played.
  const stacks = `--stack-trace-limit=${seeds.length === 1 ? 10 : 0}`;
  // A function that is queued for V8's background compiler keeps its objects alive, which would look like a leak.
  const compiler = '--no-concurrent-recompilation';
  const startWorker = (): ChildProcess =>
    cluster === 'real'
      ? fork(source('real/worker.ts'), [program], {
          execArgv: ['--import', 'tsx', '--no-deprecation'],
          cwd: ROOT,
        })
      : fork(program, {
          execArgv: ['--expose-gc', '--no-deprecation', '--max-semi-space-size=64', compiler, stacks],
        });

  const results: Result[] = [];
  let next = 0;
  const work = async (): Promise<void> => {
    let worker: ChildProcess | undefined;
    for (let seed = seeds[next++]; seed !== undefined; seed = seeds[next++]) {
      const name = [
        cluster,
        seed,
        ...(defect?.name.split(' ') ?? []),
        ...(commit === undefined ? [] : [commit]),
      ].join('-');
      worker ??= startWorker();
      const result = await ask(worker, {
        seed,
        traceFile: path.join(FOLDER, `${name}.jsonl`),
        keepsTrace: keepsTraces,
        countsExceptions,
      });
      results.push(result);
      if (onResult?.(result) === 'stop') next = Infinity;
      if (result.error === null) continue;
      // After an error, replace the worker process, because it may still be running parts of the failed schedule.
      await end(worker);
      worker = undefined;
    }
    if (worker) await end(worker);
  };

  process.on('exit', cleanUp);
  try {
    await bundle(source(cluster === 'real' ? 'real/memberProgram.ts' : 'simulated/worker.ts'), program, {
      edits: defect?.edits ?? [],
      commit,
    });
    await Promise.all(Array.from({ length: parallel }, work));
    return results.sort((a, b) => a.seed - b.seed);
  } finally {
    process.off('exit', cleanUp);
    cleanUp();
  }
}

async function ask(worker: ChildProcess, job: Job): Promise<Result> {
  const response = new Promise<Result>((resolve, reject) => {
    worker
      .once('message', resolve)
      .once('exit', (code, signal) =>
        reject(new Error(`the worker has ended with ${String(code ?? signal)}`)),
      );
  });
  worker.send(job);
  try {
    return await withDeadline(response, SEED_LIMIT_MS, `seed ${job.seed}`);
  } catch (error) {
    return {
      seed: job.seed,
      violations: [],
      error: String(error),
      deliveries: 0,
      isPunctual: false,
      situations: {},
      exceptions: {},
      traceFile: null,
    };
  } finally {
    worker.removeAllListeners('exit');
  }
}

async function end(worker: ChildProcess): Promise<void> {
  if (worker.kill()) await once(worker, 'exit');
}
