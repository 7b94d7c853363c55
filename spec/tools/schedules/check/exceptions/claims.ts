/** Exceptions to "claims are rolled back", "partial claims are kept" and "joins tell what is owned". */
import { exception } from '../Exception';
import type { EntryOf, Period } from '../History';
import type { MemberPartition, Ownership } from '../PartitionHistory';
import { disappearedNode } from './readers';

/**
 * Allows a member to keep owner nodes that it does not read after a failed claim, if it had a fault in that attempt or
 * in the session timeout before. The requests that delete the nodes or read their offsets can fail too, and the next
 * attempt repeats them.
 * See docs/guide/zookeeper-groups.md#the-five-steps-of-a-rebalance.
 */
export const claimFailedDuringFault = exception((history, member: string, { fromMs, toMs }: Period) =>
  history.wasCutOff(member, { fromMs: fromMs - history.rules.sessionMs, toMs }, 'zookeeper'),
);

/**
 * Allows a cooperative member not to read a partition that it has claimed, if the schedule has deleted the new owner
 * node. The member has then lost the partition.
 * See docs/reference/jvm-groups.md#an-owner-node-disappears.
 */
export const claimedNodeDisappeared = exception(
  (history, at: MemberPartition, atMs: number) => disappearedNode(history, at, atMs) !== undefined,
);

/**
 * Allows a migrating member to join the coordinator without listing the partitions that it has through ZooKeeper. In
 * the phase `joining`, it still consumes as a member of the ZooKeeper group.
 * See docs/reference/migrating.md#phases.
 */
export const joinWhileReadingThroughZookeeper = exception(
  (_history, { side }: Ownership) => side === 'zookeeper',
);

/**
 * Allows a JoinGroup to list a partition that its sender had given up, but has claimed again just before, as after a
 * failed listener.
 * Limit of the measurement: the rule judges the ownership from before the request's transit time, which misses the new
 * one.
 */
export const joinListsPartitionClaimedAgain = exception(
  (_history, { sentMs }: EntryOf<'join request'>, former: Ownership, all: readonly Ownership[]) =>
    all.some((one) => one.member === former.member && one.fromMs > former.fromMs && one.fromMs <= sentMs),
);
