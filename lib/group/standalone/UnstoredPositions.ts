import type { StoredPosition } from '../../cluster/TopicIdentity';
import type { ConnectorError } from '../../common/errors';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import { wrongArguments } from '../../common/wrongArguments';
import type { OffsetStore, StoredPositions } from '../../offsets/OffsetStore';
import type { PartitionTopicInfo } from '../../stream/partition/PartitionTopicInfo';

/**
 * Takes the place of the offset store if there is no `group.id`. It only remembers where released partitions were: a
 * topic may only seem deleted, for example to a filter while the permission to describe it is missing.
 */
export class UnstoredPositions implements OffsetStore {
  readonly forgets = false;
  /** By {@link keyOf}. */
  readonly #positions = new Map<string, StoredPosition>();

  keep(released: readonly PartitionTopicInfo[]): void {
    for (const [key, { topic }] of this.#positions) if (topic?.isGone === true) this.#positions.delete(key);
    for (const partition of released) {
      const { processedOffset: nextOffset, history } = partition.reader;
      // Only its id tells a topic that returns from a new one, whose first messages would be skipped.
      if (nextOffset === null || history.topic?.id == null) continue;
      const leaderEpoch = history.epochBefore(nextOffset);
      this.#positions.set(keyOf(partition), { nextOffset, leaderEpoch, topic: history.topic });
    }
  }

  /** These partitions are being read again. */
  forget(partitions: readonly TopicPartition[]): void {
    for (const at of partitions) this.#positions.delete(keyOf(at));
  }

  read(partitions: readonly TopicPartition[]): Promise<StoredPositions> {
    return Promise.resolve(
      new Map(partitions.map(keyOf).map((key) => [key, this.#positions.get(key) ?? null])),
    );
  }

  write(): Promise<never> {
    return Promise.reject(noGroupId());
  }

  close(): void {
    // It has no connections.
  }
}

export function noGroupId(): ConnectorError {
  return wrongArguments([
    'commitOffsets needs a group.id to store offsets under; set one, or keep the positions yourself and seek to them at the start',
  ]);
}
