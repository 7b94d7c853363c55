/** Cases in which the checker accepts that a seek or commit rejects, despite its rule "calls succeed". */
import type { Fault } from '../../plan/Schedule';
import type { Call } from '../calls';
import { exception } from '../Exception';
import { commitLimitMs, TRANSIT_MS, type History, type Period } from '../History';
import { stoppedMs, type Ownership } from '../PartitionHistory';
import { hadFaultOrStall } from './measurement';
import { hadSlowStream } from './releases';

/**
 * Allows a seek or commit to reject once its member has called `shutdown()`, which releases the partitions and closes
 * the connector. This does not apply to a commit of the listener that the shutdown has called and is waiting for. See
 * `CONNECTOR_CLOSED` in docs/reference/errors.md#settings-and-calls.
 */
export const callDuringShutdown = exception((history, { member, origin, request, endMs }: Call) => {
  if (!history.isShuttingDown(member, endMs)) return false;
  if (request.kind !== 'commit' || origin.place !== 'listener') return true;
  const isFlushing =
    history.isShuttingDown(member, origin.sinceMs) &&
    !history.of(member, 'released', 'lost').some(({ atMs }) => atMs >= origin.sinceMs && atMs <= endMs);
  return !isFlushing;
});

/**
 * Allows a seek or commit for a specific partition to reject with `NOT_OWNED`, if the member does not own that
 * partition or has stopped reading it.
 */
export const partitionIsNotOwned = exception(
  (_history, { request, position, endMs }: Call, covered: readonly Ownership[]) => {
    const namesPartition = request.kind === 'seek' || request.form === 'listed';
    return namesPartition && position === undefined && covered.every((owner) => stoppedMs(owner) <= endMs);
  },
);

/**
 * Allows a commit to fail if the member owned none of the commit's partitions during the call, as after a lost session.
 * If a rebalance is in progress, the call must still wait for that rebalance.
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
  // Add a margin, because a release is recorded a moment after the last commit has ended.
  (_history, { endMs }: Call, owner: Ownership) =>
    stoppedMs(owner) <= endMs && owner.toMs <= endMs + TRANSIT_MS,
);

/**
 * Allows a commit to fail if any member's JoinGroup was pending during the call, or up to one session timeout before
 * the call. A coordinator refuses commits while the group is rebalancing. Afterwards it refuses the commits of any
 * member that it removed in the rebalance.
 * See docs/reference/errors.md#offsets.
 */
export const commitFailsDuringRebalance = exception((history, call: Call) => {
  const { fromMs, toMs } = withSessionTimeoutBefore(history, call);
  return history.all('join request').some(({ sentMs, atMs }) => sentMs <= toMs && atMs >= fromMs);
});

/**
 * Allows a commit to fail up to one session timeout after a fault between the member and the offset store. A commit
 * that cannot reach the store rejects, without waiting for a rebalance.
 */
export const commitFailsDuringFault = exception((history, call: Call) => {
  const store = history.rules.membership === 'migrating' ? 'kafka' : history.rules.store;
  return hadFaultOrStall(history, call.member, withSessionTimeoutBefore(history, call), store);
});

/**
 * Allows a seek to reject if it has to ask a broker for the target offset, and the member or a server had a fault
 * during the call or up to one session timeout earlier. The request for that offset can then fail, and the application
 * must call `seek` again.
 */
export const seekFailsDuringFault = exception(
  (history, call: Call) =>
    asksBroker(call) &&
    hadFaultOrStall(history, call.member, withSessionTimeoutBefore(history, call), 'kafka'),
);

const LEADER_CHANGES: readonly Fault['kind'][] = ['move leaders', 'add partitions', 'add topic'];

/**
 * Allows a seek to reject if it has to ask a broker for the target offset, and leaders moved or partitions were created
 * during the call or up to one session timeout earlier. A partition then has no known leader for a while.
 * See docs/reference/errors.md#a-broker-stays-unreachable.
 */
export const seekFailsWithoutLeader = exception(
  (history, call: Call) =>
    asksBroker(call) &&
    history
      .faultsOf(call.member, withSessionTimeoutBefore(history, call))
      .some(({ kind }) => LEADER_CHANGES.includes(kind)),
);

/**
 * Whether the call is a seek that may have to ask a broker for its offset: a seek to a time, to `'latest'` or to
 * `'earliest'`. The history records `'earliest'` as offset 0, so every seek to offset 0 counts.
 */
function asksBroker({ request }: Call): boolean {
  return (
    request.kind === 'seek' &&
    (request.goal === 'latest' || 'agoMs' in request.goal || request.goal.offset === 0)
  );
}

/**
 * The period from one session timeout before a call until the call's end. It starts that early because a request can
 * still fail after the fault is over.
 */
function withSessionTimeoutBefore(history: History, { atMs, endMs }: Pick<Call, 'atMs' | 'endMs'>): Period {
  return { fromMs: atMs - history.rules.sessionMs, toMs: endMs };
}

/**
 * Allows a call from a rebalance listener to reject instead of waiting for partitions, because the rebalance is waiting
 * for that listener.
 */
export const listenerCannotWait = exception((_history, { origin }: Call) => origin.place === 'listener');

/**
 * Allows a call to reject instead of waiting for partitions, if the member gave up partitions because a stream exceeded
 * `max.poll.interval.ms`. If all of a member's streams are too slow, the member leaves the group.
 */
export const slowMemberCannotWait = exception((history, former: readonly Ownership[]) =>
  former.some((owner) => hadSlowStream(history, owner)),
);

/**
 * Allows a call that is waiting for partitions to reject if the member's rebalances keep failing. They must have been
 * failing for the drain timeout plus the commit timeout, counted from the first failure after the member's last
 * successful rebalance. Without that limit, the call could wait for ever.
 */
export const waitHasTimedOut = exception((history, { member, endMs }: Call) => {
  const succeededMs = history.of(member, 'rebalanced').findLast(({ atMs }) => atMs < endMs)?.atMs ?? 0;
  const failure = history
    .of(member, 'listener threw', 'claim refused', 'lost')
    .find(({ atMs }) => atMs > succeededMs);
  return (
    failure !== undefined && endMs - failure.atMs >= history.rules.drainMs + commitLimitMs(history.rules)
  );
});

/**
 * Allows a call that is waiting for partitions to reject if the coordinator has refused the member's last JoinGroup. A
 * refused member rejects its waiting calls, instead of holding them until it retries the rebalance.
 */
export const waitEndsWithRefusedJoin = exception(
  (history, { member, endMs }: Call) =>
    history.of(member, 'join request').findLast(({ atMs }) => atMs <= endMs)?.isRefused === true,
);

/**
 * Allows a call that is waiting for partitions to reject if the member had a fault. `sinceMs` is the time at which the
 * member gave up its last partition. A fault counts from one session timeout before `sinceMs` until the call ends. A
 * member that cannot reach the servers rejects its waiting calls, instead of holding them until it retries the
 * rebalance.
 */
export const waitEndsWithFault = exception((history, { member, endMs }: Call, sinceMs: number) =>
  hadFaultOrStall(history, member, withSessionTimeoutBefore(history, { atMs: sinceMs, endMs }), 'kafka'),
);
