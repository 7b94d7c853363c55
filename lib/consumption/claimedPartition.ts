import { ConnectorError } from '../common/errors';
import type { TopicPartition } from '../common/types';
import type { BlockingQueue } from '../stream/BlockingQueue';
import { PartitionTopicInfo } from '../stream/PartitionTopicInfo';

/**
 * Creates or reuses the state of a partition that has just been claimed.
 *
 * If nobody else has owned it since our last claim, it continues at its last position, unless somebody has stored
 * another position, for example with a tool. If its thread has changed, or it had failed, it continues after the last
 * processed message, because the old thread may still have a message in progress.
 */
export function claimedPartition(
  at: TopicPartition & { readonly threadId: string },
  queue: BlockingQueue,
  {
    stored,
    before,
    fetchSizeBytes,
  }: {
    /** The stored position, null if there is none, or the error if it could not be read. */
    readonly stored: number | null | ConnectorError;
    /** The state after our last claim; undefined if others may have owned the partition since. */
    readonly before: PartitionTopicInfo | undefined;
    readonly fetchSizeBytes: number;
  },
): PartitionTopicInfo {
  const position = ConnectorError.is(stored) ? null : stored;
  const untouched = position === stored && before?.mayHaveStored(position) === true ? before : undefined;
  untouched?.foundStored(position);
  if (untouched?.threadId === at.threadId && untouched.failure === null) return untouched;
  const info = new PartitionTopicInfo(at, at.threadId, queue, position, fetchSizeBytes);
  if (ConnectorError.is(stored)) info.failure = stored;
  else if (untouched !== undefined) info.continueFrom(untouched);
  return info;
}

/**
 * Identifies who has owned a partition. Each claim returns one. Comparing the tenures of two claims shows whether
 * another member has owned the partition in between; one of the two proofs is enough. The stored offset proves nothing,
 * because the other owner may not have committed.
 */
export interface Tenure {
  /** Equal for two claims if a watch shows that the partition had no owner between them. */
  readonly watched: symbol;
  /**
   * Equal for two claims if nobody else has claimed any partition of the topic between them; null if this is unknown.
   */
  readonly othersInTopic: string | null;
}

export function isUnbroken(before: Tenure | undefined, now: Tenure | undefined): boolean {
  if (before === undefined || now === undefined) return false;
  if (before.watched === now.watched) return true;
  return before.othersInTopic !== null && before.othersInTopic === now.othersInTopic;
}
