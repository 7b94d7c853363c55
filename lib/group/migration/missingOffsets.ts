import type { Cluster } from '../../cluster/Cluster';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { StoredPositions } from '../../offsets/OffsetStore';

/**
 * Returns the partitions that have no offset in `positions`. During a migration, an offset that is missing in Kafka may
 * be taken from ZooKeeper, and vice versa. Recreated topics are left out, because such an offset would be stale.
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
