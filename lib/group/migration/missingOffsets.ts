import type { Cluster } from '../../cluster/Cluster';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { StoredPositions } from '../../offsets/OffsetStore';

/** The partitions whose offsets may come from the other store. Its offsets are outdated if the topic was created again. */
export function missingOffsets(
  partitions: readonly TopicPartition[],
  positions: StoredPositions,
  { metadata }: Cluster,
): TopicPartition[] {
  return partitions.filter(
    (at) => positions.get(keyOf(at)) === null && !metadata.topic(at.topic).identity.isRecreated,
  );
}
