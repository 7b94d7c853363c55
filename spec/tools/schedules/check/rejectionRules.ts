/** Checks that a seek or commit rejects only for an allowed reason. */
import { callsOf, type Call } from './calls';
import {
  callDuringShutdown,
  commitFailsDuringFault,
  commitFailsDuringRebalance,
  commitFailsForMovedPartition,
  commitFailsWithoutPartitions,
  isBlockedByLateJoin,
  listenerCannotWait,
  mayNotKnowOfLoss,
  partitionIsNotOwned,
  seekFailsDuringFault,
  seekFailsWithoutLeader,
  slowMemberCannotWait,
  transitMs,
  waitEndsWithFault,
  waitEndsWithRefusedJoin,
  waitHasTimedOut,
} from './exceptions';
import type { History } from './History';
import type { Ownership, PartitionHistory } from './PartitionHistory';
import type { Violation } from './Violation';
import { joinedMs, windowsOf } from './Window';

export function* callsSucceed(
  history: History,
  partitions: readonly PartitionHistory[],
): Iterable<Violation> {
  const ownerships = partitions.flatMap((partition) => partition.ownerships);
  for (const call of callsOf(history)) {
    const { member, origin, request, error, atMs, endMs } = call;
    if (error === null) continue;
    const own = ownerships.filter((one) => one.member === member);
    if (mayReject(history, own, call, error)) continue;
    const text = `a ${request.kind} from the ${origin.place} of ${member} at ${Math.floor(atMs)} ms was rejected without a reason: ${error}`;
    yield { rule: 'calls succeed', atMs: endMs, text };
  }
}

/** Whether the seek or commit was allowed to reject with `error`. `own` has all ownerships of the calling member. */
function mayReject(history: History, own: readonly Ownership[], call: Call, error: string): boolean {
  const { request, atMs, endMs } = call;
  const [code] = error.split(':');
  if (code === 'STREAM_BUSY') return meetsWindow(history, call);
  if (callDuringShutdown(history, call)) return true;
  const named = request.kind === 'seek' ? [request.partition] : Object.keys(request.positions);
  // If the member owns no partitions when it calls `commitOffsets`, the call waits for the rebalance, and then covers
  // every partition that the member gets.
  const covered = own.filter(
    (one) => one.fromMs <= endMs && one.toMs >= atMs && (named.length === 0 || named.includes(one.partition)),
  );

  if (code === 'NOT_OWNED')
    return partitionIsNotOwned(history, call, covered) && !hadToWait(history, own, call);
  if (request.kind === 'seek')
    return (
      code !== 'CONNECTOR_CLOSED' &&
      (seekFailsDuringFault(history, call) || seekFailsWithoutLeader(history, call))
    );
  if (code !== 'COMMIT_FAILED') return false;
  if (commitFailsWithoutPartitions(history, covered)) return !hadToWait(history, own, call);
  return covered.some(
    (owner) =>
      commitFailsForMovedPartition(history, call, owner) ||
      mayNotKnowOfLoss(history, owner, endMs) ||
      isBlockedByLateJoin(history, owner, atMs) ||
      commitFailsDuringRebalance(history, call) ||
      commitFailsDuringFault(history, call),
  );
}

/** Whether the call is a seek that ended while its partition had messages in a window, and so had to reject. */
function meetsWindow(history: History, { member, request, endMs }: Call): boolean {
  return (
    request.kind === 'seek' &&
    windowsOf(history).some(
      (one) => one.member === member && joinedMs(one, request.partition) <= endMs && endMs <= one.closedMs,
    )
  );
}

/**
 * Whether the call should have waited instead of rejecting. If a member has no partitions because a rebalance is in
 * progress, its seeks and commits must wait for that rebalance to end.
 */
function hadToWait(history: History, own: readonly Ownership[], call: Call): boolean {
  const { member, endMs } = call;
  const earlier = own.filter(({ fromMs }) => fromMs <= endMs);
  if (earlier.some(({ toMs }) => toMs > endMs)) return false;
  const sinceMs = Math.max(history.of(member, 'started')[0]?.atMs ?? 0, ...earlier.map(({ toMs }) => toMs));
  const hasRebalanced = history
    .of(member, 'assigned', 'rebalanced')
    .some((one) => one.atMs >= sinceMs && one.atMs <= endMs + transitMs(history));
  return !(
    hasRebalanced ||
    listenerCannotWait(history, call) ||
    slowMemberCannotWait(history, earlier) ||
    waitHasTimedOut(history, call) ||
    waitEndsWithRefusedJoin(history, call) ||
    waitEndsWithFault(history, call, sinceMs)
  );
}
