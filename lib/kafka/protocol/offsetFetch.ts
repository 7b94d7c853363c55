import type { TopicPartition } from '../../common/types';
import { NONE } from './errorCodes';
import { readByTopic, writeByTopic, type PartitionResponse } from './topicGroups';
import type { ByteReader, KafkaRequest } from './wire';

/** Version 2 is for brokers since 0.10.2, version 1 since 0.8.2. Version 0 would read from ZooKeeper. */
export type OffsetFetchVersion = 1 | 2;

export interface StoredPartition extends PartitionResponse {
  /** -1 if nothing is stored. A bigint, so that one offset beyond 2^53 does not fail the whole response. */
  readonly offset: bigint;
}

export const OFFSET_FETCH_API_KEY = 9;

const NOTHING_STORED = -1n;
/** Partition, offset, length of the metadata, error. */
const MIN_PARTITION_BYTES = 16;

/**
 * Reads the committed offsets of a group from its coordinator.
 *
 * Version 1 reports group errors in each partition, but 3.9 then returns no partitions. Version 2 has a separate field, whose error
 * we apply to each requested partition. An empty list is rejected, since 0.9 takes it for "all partitions".
 */
export function offsetFetchRequest(
  version: OffsetFetchVersion,
  group: string,
  partitions: readonly TopicPartition[],
): KafkaRequest<readonly StoredPartition[]> {
  if (partitions.length === 0) throw new RangeError('an offset request needs at least one partition');
  return {
    apiKey: OFFSET_FETCH_API_KEY,
    apiVersion: version,
    name: `OffsetFetch v${version}`,
    write(writer) {
      writer.string(group);
      writeByTopic(writer, partitions, ({ partition }) => writer.int32(partition));
    },
    read(reader) {
      const stored = readByTopic(reader, MIN_PARTITION_BYTES, (topic) => readPartition(reader, topic));
      const groupError = version === 2 ? reader.int16() : NONE;
      if (groupError === NONE) return stored;
      return partitions.map(({ topic, partition }) => ({
        topic,
        partition,
        errorCode: groupError,
        offset: NOTHING_STORED,
      }));
    },
  };
}

/** Reads all committed offsets of a group, which needs version 2. */
export function allOffsetsRequest(
  group: string,
): KafkaRequest<{ readonly partitions: readonly StoredPartition[]; readonly errorCode: number }> {
  return {
    apiKey: OFFSET_FETCH_API_KEY,
    apiVersion: 2,
    name: 'OffsetFetch v2',
    write(writer) {
      writer.string(group);
      writer.int32(-1); // all topics
    },
    read: (reader) => ({
      partitions: readByTopic(reader, MIN_PARTITION_BYTES, (topic) => readPartition(reader, topic)),
      errorCode: reader.int16(),
    }),
  };
}

function readPartition(reader: ByteReader, topic: string): StoredPartition {
  const partition = reader.int32();
  const offset = (BigInt(reader.int32()) << 32n) | BigInt(reader.int32() >>> 0);
  reader.nullableString(); // metadata, which other clients may have stored
  return { topic, partition, offset, errorCode: reader.int16() };
}
