/**
 * Cases in which the checker allows a cooperative member to release a partition that no other member needs, despite the
 * rule "what stays goes on", or any member to release a partition without calling its listener.
 */
import type { MigrationPhase } from '../../../../../lib';
import type { Fault, Side } from '../../plan/Schedule';
import { exception } from '../Exception';
import { topicOf, type History, type Period } from '../History';
import { stoppedMs, type Ownership } from '../PartitionHistory';
import { busyPeriodsOf, windowsOf } from '../Window';

/**
 * Allows a member to release all its partitions in a rebalance, if it has fallen back from Kafka 4's protocol to the
 * classic protocol. The member then uses its classic assignment strategy, which may be eager.
 */
export const fellBackToClassicProtocol = exception((history, member: string) =>
  history.hasFallenBack(member),
);

/** Allows a member to release all its partitions once it has called `shutdown()`. */
export const releaseForShutdown = exception((history, { member, toMs }: Ownership) =>
  history.isShuttingDown(member, toMs),
);

/**
 * Allows a member to release the partitions of a topic while `removeMessageStreams` is removing that topic, even if the
 * application then adds the topic again. A removal always releases the partitions and ends their loops.
 */
export const releaseForRemoval = exception((history, { member, partition, toMs }: Ownership) => {
  const count = (type: 'removing' | 'streams ending', byMs: number): number =>
    history.of(member, type).filter((one) => one.topic === topicOf(partition) && one.atMs <= byMs).length;
  return count('removing', toMs) > count('streams ending', attemptStrictlyBefore(history, member, toMs));
});

/**
 * Allows a member to release a partition up to one session timeout after its topic was deleted. Topic filters stop
 * selecting a deleted topic, and the group's leader stops assigning its partitions.
 */
export const releaseOfDeletedTopic = exception(
  (history, { member, partition, toMs }: Ownership) =>
    history.deletionOf(member, partition, { fromMs: toMs - history.rules.sessionMs, toMs }) !== undefined,
);

/**
 * For each kind of group (ZooKeeper or coordinator), lists the migration phases in which a member consumes as part of
 * that group.
 */
const READING: Readonly<Record<Side, readonly MigrationPhase[]>> = {
  zookeeper: ['zookeeper', 'joining', 'leaving'],
  coordinator: ['coordinator', 'finished'],
};

/**
 * Allows a migrating member to release a partition when the migration pauses the group. In each pause, all members
 * release all their partitions.
 * See docs/reference/migrating.md#a-running-group.
 */
export const releaseForMigration = exception((history, { member, side, fromMs, toMs }: Ownership) => {
  const sinceMs = attemptStrictlyBefore(history, member, fromMs);
  return history
    .of(member, 'phase')
    .some((one) => one.atMs >= sinceMs && one.atMs <= toMs && !READING[side].includes(one.phase));
});

/** The start time of the member's last rebalance attempt before `atMs`. An attempt at exactly `atMs` does not count. */
function attemptStrictlyBefore(history: History, member: string, atMs: number): number {
  return history.of(member, 'attempt').findLast((one) => one.atMs < atMs)?.atMs ?? 0;
}

/**
 * Allows a member to release a partition that it has not read yet, if the rebalance listener's `beforeStartingFetchers`
 * has thrown. The partitions that were passed to that method stay unread until the next rebalance attempt.
 * See docs/reference/groups.md#a-listener-that-is-slow-or-throws.
 */
export const releaseAfterFailedListener = exception(
  (history, { member, partition, fromMs, toMs }: Ownership) => {
    const isWhileOwned = ({ atMs }: { atMs: number }): boolean => atMs >= fromMs && atMs <= toMs;
    return (
      history
        .of(member, 'listener threw')
        .some((one) => one.method === 'beforeStartingFetchers' && isWhileOwned(one)) &&
      !history.of(member, 'delivered').some((one) => one.partition === partition && isWhileOwned(one))
    );
  },
);

/**
 * Allows a member to release a partition without calling `beforeReleasingPartitions`, if it has neither finished the
 * rebalance that gave it the partition, nor delivered from it. `beforeStartingFetchers` has then thrown, or a shutdown or
 * rebalance has interrupted it.
 * See docs/reference/groups.md#a-listener-that-is-slow-or-throws.
 */
export const releaseBeforeStart = exception(
  (history, { member, partition, fromMs, toMs }: Ownership) =>
    !history
      .of(member, 'rebalanced', 'delivered')
      .some(
        (one) =>
          one.atMs >= fromMs &&
          one.atMs <= toMs &&
          (one.type === 'rebalanced' || one.partition === partition),
      ),
);

/**
 * Allows a member to release a partition if one of the member's streams has just exceeded `max.poll.interval.ms`. A
 * slow stream's partitions are reassigned, and they return when that stream asks for its next message.
 */
export const releaseBySlowStream = exception(hadSlowStream);

/**
 * Applies when a stream exceeded `max.poll.interval.ms`, and another stream of the same member took over its partition.
 * Allows the member to release the partition in order to give it back to the first stream. There is no time limit for
 * this release, because the takeover itself may have taken a long time.
 */
export const returnToSlowStream = exception(
  (history, before: Ownership | undefined, owner: Ownership, next: Ownership | undefined) =>
    before?.member === owner.member &&
    before.thread !== owner.thread &&
    before.thread === next?.thread &&
    hadSlowStream(history, before),
);

/**
 * The longest time that decoding a message takes. Decoding counts towards `max.poll.interval.ms`, but happens before
 * the history records the delivery. So a stream can exceed that limit this much sooner than the history suggests.
 */
const DECODING_MS = 200;

/**
 * Whether a slow stream can explain why `owner` stopped reading. The member must have spent longer than
 * `max.poll.interval.ms` on one message or batch, or on finishing a window. When `owner` stopped reading, that work must have been still in progress, or
 * have ended less than one session timeout earlier.
 */
export function hadSlowStream(history: History, owner: Ownership): boolean {
  const { maxPollMs, sessionMs } = history.rules;
  if (maxPollMs === undefined || owner.side !== 'coordinator') return false;
  const endMs = stoppedMs(owner);
  const limitMs = maxPollMs - DECODING_MS;
  if (history.traitsOf(owner.member)?.loop === 'forEachWindow')
    return windowsOf(history)
      .flatMap((window) => (window.member === owner.member ? busyPeriodsOf(window) : []))
      .some(({ fromMs, toMs }) => Math.min(toMs, endMs) - fromMs >= limitMs && toMs > endMs - sessionMs);
  const processed = history.of(owner.member, 'processed', 'left at');
  return history.of(owner.member, 'delivered').some(({ partition, offset, atMs }) => {
    if (atMs > endMs - limitMs) return false;
    const done = processed.find(
      (one) => one.partition === partition && one.offset === offset && one.deliveredMs === atMs,
    );
    const doneMs = done?.atMs ?? Infinity;
    return doneMs - atMs >= limitMs && doneMs > endMs - sessionMs;
  });
}

/**
 * With Kafka 4's protocol, allows a member to release a partition that the coordinator revoked while the member was
 * still fetching the partition's stored offset.
 * Limit of the measurement: the history records an owner only once reading starts, so the revocation seems to have come
 * before the member got the partition.
 */
export const revokedBeforeOwnershipIsRecorded = exception(
  (history, { member, partition, fromMs }: Ownership, revokedMs: number) => {
    // Go by the order of sending. A heartbeat on a silent connection can be recorded long after its successors.
    const granting = history
      .of(member, 'heartbeat')
      .toSorted((a, b) => a.sentMs - b.sentMs)
      .findLast(({ owned, sentMs }) => sentMs < fromMs && !owned.includes(partition));
    return granting !== undefined && revokedMs > granting.atMs;
  },
);

/**
 * In a ZooKeeper group, allows a member to release a partition and get it back, if any member's registration znode
 * changed in between.
 * Limit of the measurement: the history does not show the assignments that members compute, so the partition may have
 * been assigned elsewhere for a while.
 */
export const registrationMayHaveChangedAssignment = exception((history, { fromMs, toMs }: Period) =>
  history.all('registration').some(({ atMs }) => atMs >= fromMs && atMs <= toMs),
);

/**
 * The faults that do not excuse a needless release in `faultMayHaveChangedAssignment`. They can change the assignment
 * only by changing a member's registration znode, which `registrationMayHaveChangedAssignment` already covers.
 */
const WITHOUT_LATE_EFFECT: readonly Fault['kind'][] = ['join', 'slow work', 'add streams', 'remove streams'];

/**
 * In a ZooKeeper group, allows a member to release a partition and get it back, up to two session timeouts after a
 * fault of any member or server.
 * Limit of the measurement: the history does not show when a session expires, or when a member notices new partitions.
 */
export const faultMayHaveChangedAssignment = exception((history, { fromMs, toMs }: Period) =>
  history
    .all('started')
    .flatMap(({ member }) => history.faultsOf(member, { fromMs: fromMs - 2 * history.rules.sessionMs, toMs }))
    .some(
      (fault) =>
        !WITHOUT_LATE_EFFECT.includes(fault.kind) && !(fault.kind === 'leave' && fault.toMs < fromMs),
    ),
);

/**
 * In a ZooKeeper group, allows a member to release a partition unless the same stream gets it next.
 * Limit of the measurement: the history does not show the assignments that members compute. A release is therefore
 * provably needless only if the partition comes straight back.
 */
export const partitionDoesNotComeBack = exception(
  (_history, owner: Ownership, next: Ownership | undefined) =>
    next?.thread !== owner.thread || next.side !== owner.side,
);
