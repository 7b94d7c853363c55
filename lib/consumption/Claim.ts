import type { Cluster } from '../cluster/Cluster';
import type { Lease } from '../common/lease';
import type { TopicPartition } from '../common/types';
import type { OffsetStore, CommittedOffsets } from '../offsets/OffsetStore';
import type { StartEvidence } from '../stream/partition/startOf';

/**
 * The partitions that this member has acquired in a rebalance, with everything that is needed to read them and to
 * commit their offsets.
 */
export interface Claim {
  readonly partitions: readonly (TopicPartition & { readonly threadId: string })[];
  /** The rest of the assignment: partitions that their previous owners have not released yet. */
  readonly awaited?: readonly TopicPartition[];
  /**
   * A token for each partition, by {@link keyOf}. It shows whether another member has owned the partition since this
   * member last did.
   */
  readonly tokens: ReadonlyMap<string, OwnershipToken>;
  /** The committed offsets of the partitions. They were read after this member had acquired the partitions. */
  readonly offsets: CommittedOffsets;
  /**
   * For each partition without a committed offset: whether it seems to have been created after the group began to read
   * the topic. This decides where reading starts. The keys come from {@link keyOf}.
   */
  readonly evidence: ReadonlyMap<string, StartEvidence>;
  /** True if the group has waited for all its members before this assignment, so that no crashed one has partitions. */
  readonly hasOutwaitedCrashes?: boolean;
  readonly store: OffsetStore;
  readonly cluster: Cluster;
  readonly lease: Lease;
}

/**
 * When this member gets a partition back, it must know whether another member has owned the partition in between. The
 * committed offset does not show that, because the other owner may not have committed anything.
 *
 * So each assignment of a partition comes with a token, which is compared with the previous one. There was no other
 * owner if both tokens have the same `watched`, or if both have the same non-null `othersInTopic`.
 */
export interface OwnershipToken {
  /**
   * Identifies a period in which this member is known to have been the partition's only owner. The partition's next
   * token gets a new symbol if another member may have owned the partition in between.
   */
  readonly watched: symbol;
  /**
   * An opaque value that changes whenever another member acquires any partition of the same topic. Null if this member
   * has no way to see when other members acquire partitions.
   */
  readonly othersInTopic: string | null;
}

export function isUnbroken(before: OwnershipToken | undefined, now: OwnershipToken | undefined): boolean {
  if (before === undefined || now === undefined) return false;
  if (before.watched === now.watched) return true;
  return before.othersInTopic !== null && before.othersInTopic === now.othersInTopic;
}
