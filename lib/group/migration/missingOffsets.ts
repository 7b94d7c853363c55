import type { Cluster } from '../../cluster/Cluster';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { StoredPositions } from '../../offsets/OffsetStore';

/**
 * Returns the partitions that have no offset, and so may take one from the other store (Kafka or ZooKeeper). Recreated
 * topics are excluded, because the other store's offsets for them are stale.
 */
export function missingOffsets(
  partitions: readonly TopicPartition[],
  positions: StoredPositions,
  { metadata }: Cluster,
): TopicPartition[] {
  return partitions.filter(
    (at) => positions.get(keyOf(at)) === null && !metadata.topic(at.topic).identity.isRecreated,
  );
}
