import type { MessageBatch, TopicPartition } from '../../common/types';

/** The offsets of a batch's first and last messages. */
export interface BatchRange extends TopicPartition {
  readonly first: number;
  readonly last: number;
}

/** Call this before the application gets the batch, because the application may modify it. */
export function rangeOf({
  topic,
  partition,
  messages,
  nextOffset,
}: MessageBatch<unknown, unknown>): BatchRange {
  const last = nextOffset - 1;
  return { topic, partition, first: messages[0]?.offset ?? last, last };
}
