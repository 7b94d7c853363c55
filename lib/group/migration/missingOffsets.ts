import type { Cluster } from '../../cluster/Cluster';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { CommittedOffsets } from '../../offsets/OffsetStore';

/**
 * Returns the partitions that have no offset in `committed`. During a migration, the missing offsets may be taken from
 * the other store (ZooKeeper or Kafka). Recreated topics are left out, because the other store would have the offsets
 * of the deleted topic.
 */
export function missingOffsets(
  partitions: readonly TopicPartition[],
  committed: CommittedOffsets,
  { metadata }: Cluster,
): TopicPartition[] {
  return partitions.filter(
    (at) => committed.get(keyOf(at)) === null && !metadata.topic(at.topic).identity.isRecreated,
  );
}
