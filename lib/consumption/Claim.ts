import type { Cluster } from '../cluster/Cluster';
import type { Lease } from '../common/lease';
import type { TopicPartition } from '../common/types';
import type { OffsetStore, StoredPositions } from '../offsets/OffsetStore';
import type { StartEvidence } from '../stream/partition/startOf';

/**
 * The partitions that this member has acquired in a rebalance, with everything that is needed to read them and to
 * commit their offsets.
 */
export interface Claim {
  readonly partitions: readonly (TopicPartition & { readonly threadId: string })[];
  /**
   * A token for each partition, by {@link keyOf}. It shows whether another member has owned the partition since this
   * member last did.
   */
  readonly tokens: ReadonlyMap<string, OwnershipToken>;
  /** The committed offsets of the partitions. They were read after this member had acquired the partitions. */
  readonly offsets: StoredPositions;
  /**
   * What is known about the age of each partition that has no committed offset, by {@link keyOf}. It decides where
   * reading starts.
   */
  readonly evidence: ReadonlyMap<string, StartEvidence>;
  readonly store: OffsetStore;
  readonly cluster: Cluster;
  readonly lease: Lease;
}

/**
 * A token that this member gets each time it acquires a partition. Comparing the new token with the previous one shows
 * whether another member has owned the partition in between. If the two tokens agree in at least one field, no other
 * member has. Comparing committed offsets would not be enough, because another owner may not have committed anything.
 */
export interface OwnershipToken {
  /**
   * The previous token's symbol is reused if this member has observed that nobody else owned the partition in between.
   * Otherwise this is a new symbol.
   */
  readonly watched: symbol;
  /**
   * Two tokens have the same value if no other member has acquired any partition of the topic between them. Null if
   * that is unknown.
   */
  readonly othersInTopic: string | null;
}

export function isUnbroken(before: OwnershipToken | undefined, now: OwnershipToken | undefined): boolean {
  if (before === undefined || now === undefined) return false;
  if (before.watched === now.watched) return true;
  return before.othersInTopic !== null && before.othersInTopic === now.othersInTopic;
}
