import { alternateTimes } from '../paired/alternate';
import { ROUNDS } from '../paired/plan';
import { peerTitleOf, type Runner, type TimedJob } from './plan';

export interface JobResult {
  readonly name: string;
  readonly title: string;
  readonly peer: string;
  /** The number of messages in the job's topic. */
  readonly messages: number;
  /** The time of each round. The lists are empty if a run has failed. */
  readonly ms: Readonly<Record<Runner, readonly number[]>>;
  /** Says whose run has failed, and why. */
  readonly failure?: string;
}

/** Runs the rounds of one job. A failed run ends the job, but not the benchmark. */
export async function timeJob(
  job: TimedJob,
  rounds: number | null,
  msOf: (runner: Runner) => Promise<number>,
  log: (line: string) => void,
): Promise<JobResult> {
  const { name, title, cell, roundsFactor } = job;
  const peer = peerTitleOf(job);
  const run = async (runner: Runner): Promise<number> => {
    const who = runner === 'peer' ? peer : runner;
    const ms = await msOf(runner).catch((error: unknown) => {
      throw new Error(`${who}: ${messageOf(error)}`, { cause: error });
    });
    log(`  ${who}: ${ms.toFixed(1)} ms`);
    return ms;
  };
  const facts = { name, title, peer, messages: cell.messages };
  try {
    // Warm up the broker, because a cold one would slow down whoever is measured first.
    await run('now');
    const own = roundsFactor === undefined ? rounds : (rounds ?? ROUNDS.min) * roundsFactor;
    return { ...facts, ms: await alternateTimes(own, run, ['peer']) };
  } catch (error) {
    log(`  RED: ${messageOf(error)}`);
    return { ...facts, ms: { before: [], now: [], peer: [] }, failure: messageOf(error) };
  }
}

const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));
