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
 * Shows whether another member has owned a partition between two assignments to this member. This member gets a token
 * with each assignment, and compares it with the previous token. If at least one field is equal, nobody else has owned
 * the partition in between.
 *
 * Comparing committed offsets would not be enough, because another owner may not have committed anything.
 */
export interface OwnershipToken {
  /**
   * Two consecutive tokens of a partition have the same symbol here if this member has observed that nobody else owned
   * the partition in between. Otherwise their symbols differ.
   */
  readonly watched: symbol;
  /**
   * Compared between two tokens of the same partition. Equal values mean that no other member has acquired any
   * partition of the topic in the time between those tokens. Null if this member cannot tell.
   */
  readonly othersInTopic: string | null;
}

export function isUnbroken(before: OwnershipToken | undefined, now: OwnershipToken | undefined): boolean {
  if (before === undefined || now === undefined) return false;
  if (before.watched === now.watched) return true;
  return before.othersInTopic !== null && before.othersInTopic === now.othersInTopic;
}
