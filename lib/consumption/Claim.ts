import type { Cluster } from '../cluster/Cluster';
import type { Lease } from '../common/lease';
import type { TopicPartition } from '../common/types';
import type { OffsetStore, StoredPositions } from '../offsets/OffsetStore';
import type { StartEvidence } from '../stream/partition/startOf';

/**
 * The partitions that a driver has claimed for this member, with what is needed to read them and to store their
 * positions.
 */
export interface Claim {
  readonly partitions: readonly (TopicPartition & { readonly threadId: string })[];
  /** Tells whether another member has owned them since the last claim, by {@link keyOf}. */
  readonly tokens: ReadonlyMap<string, OwnershipToken>;
  /** Read after the claim. */
  readonly offsets: StoredPositions;
  /** For the partitions without an offset, by {@link keyOf}. */
  readonly evidence: ReadonlyMap<string, StartEvidence>;
  readonly store: OffsetStore;
  readonly cluster: Cluster;
  readonly lease: Lease;
}

/**
 * Identifies who has owned a partition. Each claim returns one. Comparing the tokens of two claims shows whether
 * another member has owned the partition in between; one equal field is enough. The stored offset does not show it,
 * because the other owner may not have committed.
 */
export interface OwnershipToken {
  /** Equal for two claims if a watch shows that the partition had no owner between them. */
  readonly watched: symbol;
  /**
   * Equal for two claims if nobody else has claimed any partition of the topic between them; null if this is unknown.
   */
  readonly othersInTopic: string | null;
}

export function isUnbroken(before: OwnershipToken | undefined, now: OwnershipToken | undefined): boolean {
  if (before === undefined || now === undefined) return false;
  if (before.watched === now.watched) return true;
  return before.othersInTopic !== null && before.othersInTopic === now.othersInTopic;
}
