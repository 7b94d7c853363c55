import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import type { ClusterKind } from '../../../support/cluster/clusterKinds';
import { WAIT_LIMIT_MS } from '../../../support/waitFor';
import { checkHistory } from '../check/checkHistory';
import type { Violation } from '../check/Violation';
import type { Schedule } from '../plan/Schedule';
import { scheduleOf } from '../plan/scheduleOf';
import { Journal } from './Journal';

export interface Job {
  readonly seed: number;
  /** Written if the seed fails, or always with `keepsTrace`. */
  readonly traceFile: string;
  readonly keepsTrace: boolean;
}

export interface Result {
  readonly seed: number;
  readonly violations: readonly Violation[];
  /** Why the schedule could not be played to its end. */
  readonly error: string | null;
  readonly deliveries: number;
  /** Whether the group had settled after two session timeouts, without the slack for real machines. */
  readonly isPunctual: boolean;
  readonly traceFile: string | null;
}

type Play = (schedule: Schedule, journal: Journal) => Promise<void>;

/** Plays and checks the seeds that the parent process sends, one at a time. */
export function serveSeeds(cluster: ClusterKind, play: Play): void {
  process.on(
    'message',
    (job: Job) => void resultOf(job, cluster, play).then((result) => process.send?.(result)),
  );
  process.on('disconnect', () => process.exit());
}

async function resultOf(
  { seed, traceFile, keepsTrace }: Job,
  cluster: ClusterKind,
  play: Play,
): Promise<Result> {
  const schedule = scheduleOf(seed, cluster);
  const journal = new Journal({
    ...schedule.group,
    kafka: schedule.kafka,
    slackMs: cluster === 'real' ? WAIT_LIMIT_MS : 0,
  });
  let violations: readonly Violation[] = [];
  // If the checker throws, that must end the seed, too.
  const error = await play(schedule, journal)
    .then(() => (violations = checkHistory(journal.history)))
    .then(() => null, String);
  const { history } = journal;
  const hasTrace = keepsTrace || error !== null || violations.length > 0;
  if (hasTrace) {
    const lines = [{ error, violations }, schedule, ...history.entries].map(
      (line) => `${JSON.stringify(line)}\n`,
    );
    mkdirSync(path.dirname(traceFile), { recursive: true });
    writeFileSync(traceFile, lines.join(''));
  }
  const deliveries = history.all('delivered').length;
  const isPunctual = history.all('survey').length === 1;
  return { seed, violations, error, deliveries, isPunctual, traceFile: hasTrace ? traceFile : null };
}
