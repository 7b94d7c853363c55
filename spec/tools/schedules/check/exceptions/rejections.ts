/** Exceptions to "calls succeed". */
import type { Fault } from '../../plan/Schedule';
import type { Call } from '../calls';
import { exception } from '../Exception';
import { COMMIT_LIMIT_MS, TRANSIT_MS, type History, type Period } from '../History';
import { stoppedMs, type Ownership } from '../PartitionHistory';
import { hadFaultOrStall } from './measurement';
import { hadSlowStream } from './releases';

/**
 * Allows a seek or commit to reject once its member has called `shutdown()`, which releases the partitions and closes
 * the connector.
 * See docs/reference/offsets.md#commits-and-seeks-during-a-rebalance and `CONNECTOR_CLOSED` in
 * docs/reference/errors.md#settings-and-calls.
 */
export const callDuringShutdown = exception((history, { member, endMs }: Call) =>
  history.isShuttingDown(member, endMs),
);

/**
 * Allows a call that names a partition to reject with `NOT_OWNED`, if the member has stopped that partition or does not
 * have it.
 * See docs/reference/offsets.md#commits-and-seeks-during-a-rebalance.
 */
export const partitionIsNotOwned = exception(
  (_history, { request, position, endMs }: Call, covered: readonly Ownership[]) => {
    const namesPartition = request.kind === 'seek' || request.isExact;
    return namesPartition && position === undefined && covered.every((owner) => stoppedMs(owner) <= endMs);
  },
);

/**
 * Allows a commit to fail if its member had none of the partitions during the call, as after a lost session. It must
 * still wait for a rebalance in progress.
 * See docs/reference/offsets.md#commits-and-seeks-during-a-rebalance.
 */
export const commitFailsWithoutPartitions = exception(
  (_history, covered: readonly Ownership[]) => covered.length === 0,
);

/**
 * Allows a commit to fail if the member has lost or released one of its partitions during the call. The next owner then
 * repeats the messages.
 * See docs/reference/errors.md#offsets.
 */
export const commitFailsForMovedPartition = exception(
  // A release is recorded only just after the commits before it have ended.
  (_history, { endMs }: Call, owner: Ownership) =>
    stoppedMs(owner) <= endMs && owner.toMs <= endMs + TRANSIT_MS,
);

/**
 * Allows a commit to fail if any member's JoinGroup was at the coordinator during the call, or in the session timeout
 * before it. A coordinator refuses commits while the group is rebalancing, and those of a member that it has removed in
 * the rebalance.
 * See docs/reference/errors.md#offsets.
 */
export const commitFailsDuringRebalance = exception((history, call: Call) => {
  const { fromMs, toMs } = withSessionTimeoutBefore(history, call);
  return history.all('join request').some(({ sentMs, atMs }) => sentMs <= toMs && atMs >= fromMs);
});

/**
 * Allows a commit to fail up to one session timeout after a fault between the member and the offset store.
 * See "The servers are unreachable" in docs/reference/offsets.md#commits-and-seeks-during-a-rebalance.
 */
export const commitFailsDuringFault = exception((history, call: Call) => {
  const store = history.rules.membership === 'migrating' ? 'kafka' : history.rules.store;
  return hadFaultOrStall(history, call.member, withSessionTimeoutBefore(history, call), store);
});

/**
 * Allows a seek that must ask a broker for its offset to reject, up to one session timeout after a fault of the member
 * or a server.
 * See "The servers are unreachable" in docs/reference/offsets.md#commits-and-seeks-during-a-rebalance.
 */
export const seekFailsDuringFault = exception(
  (history, call: Call) =>
    asksBroker(call) &&
    hadFaultOrStall(history, call.member, withSessionTimeoutBefore(history, call), 'kafka'),
);

const LEADER_CHANGES: readonly Fault['kind'][] = ['move leaders', 'add partitions', 'add topic'];

/**
 * Allows a seek that must ask a broker for its offset to reject, up to one session timeout after leaders have moved or
 * partitions were created. A partition then has no known leader for a while.
 * See docs/reference/errors.md#a-broker-stays-unreachable.
 */
export const seekFailsWithoutLeader = exception(
  (history, call: Call) =>
    asksBroker(call) &&
    history
      .faultsOf(call.member, withSessionTimeoutBefore(history, call))
      .some(({ kind }) => LEADER_CHANGES.includes(kind)),
);

/** Whether this is a seek to a time, to `'latest'`, or to offset 0, which is also how `'earliest'` is recorded. */
function asksBroker({ request }: Call): boolean {
  return (
    request.kind === 'seek' &&
    (request.goal === 'latest' || 'agoMs' in request.goal || request.goal.offset === 0)
  );
}

/** The time of a call, and one session timeout before it. A request can still fail for a fault that is over. */
function withSessionTimeoutBefore(history: History, { atMs, endMs }: Pick<Call, 'atMs' | 'endMs'>): Period {
  return { fromMs: atMs - history.rules.sessionMs, toMs: endMs };
}

/**
 * Allows a call from a rebalance listener to reject instead of waiting for partitions, because the rebalance is waiting
 * for that listener.
 * See docs/reference/offsets.md#commits-and-seeks-during-a-rebalance.
 */
export const listenerCannotWait = exception((_history, { origin }: Call) => origin.place === 'listener');

/**
 * Allows a call to reject instead of waiting for partitions, if the member has given some up because a stream exceeded
 * `max.poll.interval.ms`. With all its streams too slow, it leaves the group.
 * See docs/reference/groups.md#slow-messages.
 */
export const slowMemberCannotWait = exception((history, former: readonly Ownership[]) =>
  former.some((owner) => hadSlowStream(history, owner)),
);

/**
 * Allows a call to stop waiting for partitions after the drain timeout plus the commit timeout. These count from the
 * member's first failure since its last successful rebalance.
 * See "The rebalance keeps failing" in docs/reference/offsets.md#commits-and-seeks-during-a-rebalance.
 */
export const waitHasTimedOut = exception((history, { member, endMs }: Call) => {
  const succeededMs = history.of(member, 'rebalanced').findLast(({ atMs }) => atMs < endMs)?.atMs ?? 0;
  const failure = history
    .of(member, 'listener threw', 'claim refused', 'lost')
    .find(({ atMs }) => atMs > succeededMs);
  return failure !== undefined && endMs - failure.atMs >= history.rules.drainMs + COMMIT_LIMIT_MS;
});

/**
 * Allows a call to stop waiting for partitions if the coordinator has refused the member's last JoinGroup.
 * See "refuse the member" in docs/reference/offsets.md#commits-and-seeks-during-a-rebalance.
 */
export const waitEndsWithRefusedJoin = exception(
  (history, { member, endMs }: Call) =>
    history.of(member, 'join request').findLast(({ atMs }) => atMs <= endMs)?.isRefused === true,
);

/**
 * Allows a call to stop waiting for partitions if the member has had a fault since it gave up its last one, or in the
 * session timeout before that.
 * See "The servers are unreachable" in docs/reference/offsets.md#commits-and-seeks-during-a-rebalance.
 */
export const waitEndsWithFault = exception((history, { member, endMs }: Call, sinceMs: number) =>
  hadFaultOrStall(history, member, withSessionTimeoutBefore(history, { atMs: sinceMs, endMs }), 'kafka'),
);
