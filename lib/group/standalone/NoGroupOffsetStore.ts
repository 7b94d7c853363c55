import type { CommittedOffset } from '../../cluster/TopicIdentity';
import type { ConnectorError } from '../../common/errors';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import { wrongArguments } from '../../common/wrongArguments';
import type { OffsetStore, CommittedOffsets } from '../../offsets/OffsetStore';
import type { LogHistory } from '../../stream/partition/LogHistory';
import type { PartitionTopicInfo } from '../../stream/partition/PartitionTopicInfo';

interface KeptPosition {
  nextOffset: number;
  /** See `CommitState.restartOffset`. */
  readonly restartOffset: number;
  readonly history: LogHistory;
}

/**
 * Replaces the offset store if there is no `group.id`. It keeps the positions of released partitions in memory, so that
 * consumption resumes there if a partition comes back.
 *
 * That happens when a topic only seemed to be deleted. For example, a topic filter does not see a topic while the
 * client lacks Describe permission for it.
 */
export class NoGroupOffsetStore implements OffsetStore {
  readonly forgets = false;
  /** The positions of released partitions, by {@link keyOf}. */
  readonly #positions = new Map<string, KeptPosition>();

  keep(released: readonly PartitionTopicInfo[]): void {
    for (const [key, { history }] of this.#positions)
      if (history.topic?.isGone === true) this.#positions.delete(key);
    for (const partition of released) {
      const { processedOffset: nextOffset, history } = partition.reader;
      // Keep the position only if the topic has an id. Otherwise a recreated topic could not be recognised, and its
      // first messages would be skipped.
      if (nextOffset === null || history.topic?.id == null) continue;
      const { restartOffset } = partition.commits;
      this.#positions.set(keyOf(partition), { nextOffset, restartOffset, history });
    }
  }

  seekRefused(at: TopicPartition, nextOffset: number): void {
    const kept = this.#positions.get(keyOf(at));
    if (kept) kept.nextOffset = Math.min(kept.nextOffset, Math.max(nextOffset, kept.restartOffset));
  }

  /** Drops the remembered positions of partitions that are being consumed again. */
  forget(partitions: readonly TopicPartition[]): void {
    for (const at of partitions) this.#positions.delete(keyOf(at));
  }

  read(partitions: readonly TopicPartition[]): Promise<CommittedOffsets> {
    return Promise.resolve(
      new Map(partitions.map(keyOf).map((key) => [key, committedOffsetOf(this.#positions.get(key))])),
    );
  }

  write(): Promise<never> {
    return Promise.reject(noGroupId());
  }

  close(): void {
    // There are no connections to close.
  }
}

function committedOffsetOf(kept: KeptPosition | undefined): CommittedOffset | null {
  if (kept === undefined) return null;
  const { nextOffset, history } = kept;
  return { nextOffset, leaderEpoch: history.epochBefore(nextOffset), topic: history.topic };
}

export function noGroupId(): ConnectorError {
  return wrongArguments([
    'commitOffsets needs a group.id to store offsets under; set one, or keep the positions yourself and seek to them at the start',
  ]);
}
