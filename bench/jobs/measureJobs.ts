/** Times what users wait for, with the working tree, an earlier commit and another client. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { BUILD } from '../build';
import { scaled, TOPIC_KIND, type Cell } from '../cells';
import { isRed } from '../figures';
import { loadTopic, type LoadedTopic } from '../loadTopic';
import { measure } from '../measureCell';
import type { BenchOptions } from '../options';
import { buildCommit } from '../paired/buildCommit';
import { buildGoClient, peerVersions } from '../peers';
import { withCluster, type Surroundings } from '../surroundings';
import { consumeTimer } from './consumeTimer';
import type { ClientJob, Runner } from './plan';
import { timeJob, type JobResult } from './timeJob';

export interface JobsFigures {
  readonly against: string;
  /** The name and version of each package that the benchmark uses, such as the other clients. */
  readonly peers: readonly string[];
  readonly jobs: readonly JobResult[];
}

export async function measureJobs(
  { against, jobs, rounds, percent }: BenchOptions,
  log: Surroundings['log'],
): Promise<JobsFigures> {
  const peers = [...peerVersions(), ...(jobs.some((job) => 'args' in job) ? [await kcatVersion()] : [])];
  if (jobs.some((job) => 'peer' in job && job.peer.program === 'go')) await buildGoClient();
  const { commit, build, folder } = await buildCommit(against);
  const results: JobResult[] = [];
  await withCluster(TOPIC_KIND, log, async (surroundings) => {
    const { cluster, javaClasspath } = surroundings;
    const topics = new Map<Cell, LoadedTopic>();
    for (const job of jobs) {
      log(job.name);
      const cell = scaled(job.cell, percent);
      const loaded = topics.get(job.cell) ?? (await loadTopic(cluster, javaClasspath, cell, cell.messages));
      topics.set(job.cell, loaded);
      const msOf =
        'args' in job
          ? consumeTimer(surroundings, job, cell, loaded.topic, { before: build, now: BUILD })
          : clientTimer(surroundings, job, cell, loaded, folder);
      results.push(await timeJob({ ...job, cell }, rounds, msOf, log));
    }
  });
  return { against: commit, peers, jobs: results };
}

/** Returns a function that runs the job once, checks its count and checksum, and returns the time that it reports. */
function clientTimer(
  surroundings: Surroundings,
  { ours, peer, expected }: ClientJob,
  cell: Cell,
  loaded: LoadedTopic,
  folderBefore: string,
): (runner: Runner) => Promise<number> {
  const clients = { before: { ...ours, folder: folderBefore }, now: ours, peer };
  return async (runner) => {
    const run = await measure(surroundings, cell, clients[runner], {
      ...loaded,
      ...expected?.(cell.messages),
    });
    if (isRed(run)) throw new Error(run.red);
    return run.tookMs;
  };
}

async function kcatVersion(): Promise<string> {
  try {
    const { stdout } = await promisify(execFile)('kcat', ['-V']);
    return `kcat ${/^Version (\S+)/m.exec(stdout)?.[1] ?? 'of an unknown version'}`;
  } catch (error) {
    throw new Error('kcat could not be run. Install it, or leave the consume jobs out with --jobs.', {
      cause: error,
    });
  }
}
