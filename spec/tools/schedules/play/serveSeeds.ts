import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import type { ClusterKind } from '../../../support/cluster/clusterKinds';
import { WAIT_LIMIT_MS } from '../../../support/waitFor';
import { checkHistory } from '../check/checkHistory';
import { countExceptions } from '../check/countExceptions';
import { eventLoopsTurn } from '../check/memberRules';
import { situationsOf } from '../check/situations';
import type { Violation } from '../check/Violation';
import type { Schedule } from '../plan/Schedule';
import { scheduleOf } from '../plan/scheduleOf';
import { Journal } from './Journal';

export interface Job {
  readonly seed: number;
  /** The file for the seed's trace. It is written only if the seed fails or `keepsTrace` is set. */
  readonly traceFile: string;
  readonly keepsTrace: boolean;
  readonly countsExceptions: boolean;
}

export interface Result {
  readonly seed: number;
  readonly violations: readonly Violation[];
  /** The error that kept the schedule from being played to its end, or null if there was none. */
  readonly error: string | null;
  readonly deliveries: number;
  /**
   * Whether the group had settled at the first check, two session timeouts after the faults ended. On real servers, a
   * group that settles later can still pass, but does not count as punctual.
   */
  readonly isPunctual: boolean;
  /** How often each noteworthy situation occurred in this seed, by name. `--situations` prints these counts. */
  readonly situations: Readonly<Record<string, number>>;
  /**
   * How often each of the checker's exceptions (cases in which a rule is relaxed) was needed. Empty if
   * `countsExceptions` is off, or after an error.
   */
  readonly exceptions: Readonly<Record<string, number>>;
  readonly traceFile: string | null;
}

interface Seed {
  readonly job: Job;
  readonly schedule: Schedule;
  readonly journal: Journal;
}

type Play = (schedule: Schedule, journal: Journal) => Promise<void>;

/**
 * Plays and checks the seeds that the parent process sends, one at a time. Returns a function to call if the event loop
 * is blocked. That function reports the current seed as failed at once, because this process will never finish the
 * seed.
 */
export function serveSeeds(cluster: ClusterKind, play: Play): () => void {
  let playing: Seed | null = null;
  const serve = async (job: Job): Promise<void> => {
    const schedule = scheduleOf(job.seed, cluster);
    const slackMs = cluster === 'real' ? WAIT_LIMIT_MS : 0;
    const { group, kafka, hasStaleOffsets } = schedule;
    const journal = new Journal({ ...group, kafka, hasStaleOffsets, slackMs });
    const seed = { job, schedule, journal };
    playing = seed;
    let violations: readonly Violation[] = [];
    // An error thrown by the checker is reported like an error in playing the schedule, so that the seed still gets a
    // result.
    const error = await play(schedule, journal)
      .finally(() => (playing = null))
      .then(() => (violations = checkHistory(journal.history)))
      .then(() => null, String);
    report(seed, violations, error);
  };
  process.on('message', (job: Job) => void serve(job));
  process.on('disconnect', () => process.exit());
  return () => {
    // Check only the rule about the event loop. The other rules need a complete history.
    if (playing) report(playing, [...eventLoopsTurn(playing.journal.history)], 'the simulation has stopped');
  };
}

function report(
  { job, schedule, journal }: Seed,
  violations: readonly Violation[],
  error: string | null,
): void {
  const { seed, traceFile, keepsTrace, countsExceptions } = job;
  const { history } = journal;
  const hasTrace = keepsTrace || error !== null || violations.length > 0;
  if (hasTrace) {
    const lines = [{ error, violations }, schedule, ...history.entries, ...(history.scene?.entries ?? [])];
    mkdirSync(path.dirname(traceFile), { recursive: true });
    writeFileSync(traceFile, lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  }
  process.send?.({
    seed,
    violations,
    error,
    deliveries: history.all('delivered').length,
    isPunctual: history.all('survey').length === 1,
    situations: situationsOf(history),
    exceptions: countsExceptions && error === null ? countExceptions(history) : {},
    traceFile: hasTrace ? traceFile : null,
  } satisfies Result);
}
