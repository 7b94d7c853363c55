/** The cases in which a rule does not apply. docs/schedules.md lists them. */
import type { EntryOf, History, Rules } from './History';
import type { Delivery, PartitionHistory, Tenure } from './partitionHistories';

/**
 * Whether the session was ended on the server before its timeout, shortly before this moment. The member cannot know
 * that until it hears from the server, or its own timeout passes.
 */
export function wasEvicted(history: History, member: string, atMs: number): boolean {
  const period = { fromMs: atMs - history.rules.sessionMs, toMs: atMs };
  const knowsSince = (sinceMs: number): boolean =>
    history.all('lost').some((lost) => lost.member === member && lost.atMs >= sinceMs && lost.atMs < atMs);
  return history.faultsOf(member, period).some(({ kind, toMs }) => kind === 'expire' && !knowsSince(toMs));
}

/** How long a busy machine may take to run a process that has been resumed. */
const RESUME_MS = 2_000;

/** A real process can be stopped between the check of its session and the call of the application. */
export function wasInProgress(
  history: History,
  { deliveries }: PartitionHistory,
  delivery: Delivery,
): boolean {
  if (history.rules.slackMs === 0) return false;
  const { member, atMs } = delivery;
  // The messages of a batch have the same time.
  const fromMs = deliveries.findLast((one) => one.member === member && one.atMs < atMs)?.atMs ?? 0;
  return history
    .faultsOf(member, { fromMs, toMs: atMs })
    .some((fault) => fault.kind === 'stall' && fault.fromMs > fromMs - 100 && atMs < fault.toMs + RESUME_MS);
}

/** A commit to Kafka that the broker handled when its sender had given up on it, or on the partition. */
export function isLate(history: History, { tenures }: PartitionHistory, commit: EntryOf<'commit'>): boolean {
  const { store, member, isAbandoned, sentMs, arrivedMs, atMs } = commit;
  if (store !== 'kafka') return false;
  if (history.rules.membership === 'coordinator') {
    // A coordinator refuses the commits of members that have lost their partitions.
    return isAbandoned && tenures.findLast(({ fromMs }) => fromMs < arrivedMs)?.member === member;
  }
  if (isAbandoned) return true;
  const tenure = tenures.findLast((one) => one.member === member && one.fromMs <= sentMs);
  const isStalled = history
    .faultsOf(member, { fromMs: sentMs, toMs: atMs })
    .some(({ kind }) => kind === 'stall');
  return (tenure !== undefined && tenure.toMs < atMs) || isStalled || wasEvicted(history, member, atMs);
}

/** Whether a fault has left the owner no chance of a last commit. */
export function isLostOwner(
  history: History,
  { member, end, stopMs, toMs, hasFailedCommit }: Tenure,
): boolean {
  if (end === 'killed' || end === null || wasEvicted(history, member, toMs)) return true;
  const { membership, store, sessionMs, slackMs } = history.rules;
  // A session can still end for a fault that is over, or because a real machine is busy.
  const period = { fromMs: Math.min(stopMs, toMs) - sessionMs, toMs };
  const wasCutOffFrom = (server: Rules['store']): boolean =>
    slackMs > 0 || history.wasCutOff(member, period, server);
  if (end === 'lost' && wasCutOffFrom(membership === 'zookeeper' ? 'zookeeper' : 'kafka')) return true;
  return hasFailedCommit && wasCutOffFrom(store);
}

/** `heartbeat.interval.ms`, and the time until the next survey has ended. */
const NEXT_HEARTBEAT_MS = 5_000;

/**
 * A rebalance may wait one session timeout for a dead member. If another one has died after sending its join, it gets
 * partitions, and keeps them for a second timeout. Only their next heartbeat tells the others. A join that a
 * live member has abandoned has the same effect.
 */
export function extraSettlingMs(history: History, healedMs: number): number {
  const isRecent = ({ atMs }: { atMs: number }): boolean =>
    atMs > healedMs - history.rules.sessionMs && atMs <= healedMs;
  return history.all('abandoned join').some(isRecent) ? NEXT_HEARTBEAT_MS : 0;
}
