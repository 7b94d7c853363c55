import { groupBy } from '../../common/groupBy';
import type { TopicPartition } from '../../common/types';
import type { ByteReader, ByteWriter } from './wire';

/** A partition's part of a response. */
export interface PartitionResponse extends TopicPartition {
  readonly errorCode: number;
}

const MIN_TOPIC_BYTES = 6;

/**
 * Writes partitions as the protocol's nested arrays, grouped by topic. Topics keep the order of their first partition, and
 * partitions keep their order, because brokers fill a bounded response in that order (Fetch v3).
 */
export function writeByTopic<P extends { readonly topic: string }>(
  writer: ByteWriter,
  partitions: readonly P[],
  writePartition: (partition: P) => void,
): void {
  const topics = groupBy(partitions, ({ topic }) => topic);
  writer.int32(topics.size);
  for (const [topic, group] of topics) {
    writer.string(topic);
    writer.int32(group.length);
    for (const partition of group) writePartition(partition);
  }
}

/** Reads partitions from the protocol's nested arrays. */
export function readByTopic<R extends PartitionResponse>(
  reader: ByteReader,
  minPartitionBytes: number,
  readPartition: (topic: string) => R,
): R[] {
  const topics = reader.array(MIN_TOPIC_BYTES, () => {
    const topic = reader.string();
    return reader.array(minPartitionBytes, () => readPartition(topic));
  });
  return topics.flat();
}
