import type { Cluster } from '../cluster/Cluster';
import type { ConnectorError } from '../common/errors';
import type { Lease } from '../common/lease';
import type { TopicPartition } from '../common/types';
import type { OffsetStore } from '../offsets/OffsetStore';
import type { Tenure } from './claimedPartition';

/**
 * The partitions that a membership has claimed for this member, with what is needed to read them and to store their
 * positions.
 */
export interface Claim {
  readonly partitions: readonly (TopicPartition & { readonly threadId: string })[];
  /** Tells whether another member has owned them since the last claim, by {@link keyOf}. */
  readonly tenures: ReadonlyMap<string, Tenure>;
  /** Stored positions by {@link keyOf}, read after the claim. */
  readonly offsets: ReadonlyMap<string, number | null | ConnectorError>;
  /**
   * Partitions that were created while the group was running, by {@link keyOf}. They are read from their first message.
   */
  readonly added: ReadonlySet<string>;
  readonly store: OffsetStore;
  readonly cluster: Cluster;
  readonly lease: Lease;
}
