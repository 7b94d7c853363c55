/**
 * Cases in which the checker relaxes its rules "claims are rolled back", "partial claims are kept" and "joins tell what
 * is owned".
 */
import { exception } from '../Exception';
import type { EntryOf, Period } from '../History';
import type { MemberPartition, Ownership } from '../PartitionHistory';
import { disappearedNode } from './readers';

/**
 * After a failed attempt to claim partitions, allows a member to keep the owner znodes of partitions that it does not
 * read, if a fault affected the member during the attempt or up to one session timeout earlier. The fault may have
 * prevented the member from deleting the znodes or reading the offsets. The member retries those requests in its next
 * attempt.
 * See docs/guide/zookeeper-groups.md#the-five-steps-of-a-rebalance.
 */
export const claimFailedDuringFault = exception((history, member: string, { fromMs, toMs }: Period) =>
  history.wasCutOff(member, { fromMs: fromMs - history.rules.sessionMs, toMs }, 'zookeeper'),
);

/**
 * Allows a cooperative member not to read a partition that it has just claimed, if an injected fault has deleted the
 * member's new owner znode. Without that znode, the member no longer owns the partition.
 */
export const claimedNodeDisappeared = exception(
  (history, at: MemberPartition, atMs: number) => disappearedNode(history, at, atMs) !== undefined,
);

/**
 * Allows a migrating member's JoinGroup to omit the partitions that the member owns in the ZooKeeper group. In the
 * migration phase `joining`, the member joins the coordinator, but still consumes as part of the ZooKeeper group.
 */
export const joinWhileReadingThroughZookeeper = exception(
  (_history, { side }: Ownership) => side === 'zookeeper',
);

/**
 * Allows a JoinGroup to list a partition that the member had given up, if the member claimed the partition again just
 * before the request. That can happen after a rebalance listener has thrown.
 * Limit of the measurement: to allow for the request's transit time, the rule looks at what the member owned slightly
 * earlier, and so misses the new claim.
 */
export const joinListsPartitionClaimedAgain = exception(
  (_history, { sentMs }: EntryOf<'join request'>, former: Ownership, all: readonly Ownership[]) =>
    all.some((one) => one.member === former.member && one.fromMs > former.fromMs && one.fromMs <= sentMs),
);
