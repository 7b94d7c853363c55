import type { StoredPosition } from '../../cluster/TopicIdentity';
import type { ConnectorError } from '../../common/errors';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import { wrongArguments } from '../../common/wrongArguments';
import type { OffsetStore, StoredPositions } from '../../offsets/OffsetStore';
import type { PartitionTopicInfo } from '../../stream/partition/PartitionTopicInfo';

/**
 * Replaces the offset store if there is no `group.id`. It keeps the positions of released partitions in memory, so that
 * consumption resumes there if a partition comes back.
 *
 * That happens when a topic only seemed to be deleted. For example, a topic filter does not see a topic while the
 * client lacks Describe permission for it.
 */
export class UnstoredPositions implements OffsetStore {
  readonly forgets = false;
  /** The positions of released partitions, by {@link keyOf}. */
  readonly #positions = new Map<string, StoredPosition>();

  keep(released: readonly PartitionTopicInfo[]): void {
    for (const [key, { topic }] of this.#positions) if (topic?.isGone === true) this.#positions.delete(key);
    for (const partition of released) {
      const { processedOffset: nextOffset, history } = partition.reader;
      // Keep the position only if the topic has an id. Otherwise a recreated topic could not be recognised, and its
      // first messages would be skipped.
      if (nextOffset === null || history.topic?.id == null) continue;
      const leaderEpoch = history.epochBefore(nextOffset);
      this.#positions.set(keyOf(partition), { nextOffset, leaderEpoch, topic: history.topic });
    }
  }

  /** Drops the remembered positions of partitions that are being consumed again. */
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
    // There are no connections to close.
  }
}

export function noGroupId(): ConnectorError {
  return wrongArguments([
    'commitOffsets needs a group.id to store offsets under; set one, or keep the positions yourself and seek to them at the start',
  ]);
}
