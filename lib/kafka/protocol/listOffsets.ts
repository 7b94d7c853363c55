import { ISOLATION_LEVELS, type IsolationLevel } from './isolationLevel';
import { readByTopic, writeByTopic, type PartitionResponse } from './topicGroups';
import type { KafkaRequest } from './wire';

export type ListOffsetsVersion = 0 | 1 | 2;

export interface OffsetQuery {
  readonly topic: string;
  readonly partition: number;
  /** The first offset in the log, the offset after the last message that can be read, or (since version 1) a timestamp. */
  readonly time: 'smallest' | 'largest' | number;
}

export interface ListedOffset extends PartitionResponse {
  /** Null if the broker returns none, as it always does with an error. */
  readonly offset: number | null;
}

export const LIST_OFFSETS_API_KEY = 2;

/** Replica id of a consumer. */
const CONSUMER = -1;
const TIMES = { smallest: -2, largest: -1 } as const;
const MIN_PARTITION_BYTES = 10;

/**
 * Version 0 returns a list of offsets, of which we request one. Version 1 (0.10.1) returns one offset with its timestamp.
 * Version 2 (0.11) has the isolation level: with read_committed, the largest offset is the start of the first open transaction.
 * Request each partition at most once: of two entries for one partition, 0.8 responds to only one, and version 1
 * rejects both with INVALID_REQUEST.
 */
export function listOffsetsRequest(
  version: ListOffsetsVersion,
  queries: readonly OffsetQuery[],
  isolationLevel: IsolationLevel,
): KafkaRequest<readonly ListedOffset[]> {
  return {
    apiKey: LIST_OFFSETS_API_KEY,
    apiVersion: version,
    name: `ListOffsets v${version}`,
    write(writer) {
      writer.int32(CONSUMER);
      if (version === 2) writer.int8(ISOLATION_LEVELS[isolationLevel]);
      writeByTopic(writer, queries, (query) => {
        writer.int32(query.partition);
        writer.int64(typeof query.time === 'number' ? query.time : TIMES[query.time]);
        if (version === 0) writer.int32(1);
      });
    },
    read(reader) {
      if (version === 2) reader.int32(); // throttle time
      return readByTopic(reader, MIN_PARTITION_BYTES, (topic) => {
        const partition = reader.int32();
        const errorCode = reader.int16();
        let offset: number;
        if (version === 0) {
          offset = reader.array(8, () => reader.int64())[0] ?? -1;
        } else {
          reader.int64(); // timestamp
          offset = reader.int64();
        }
        return { topic, partition, errorCode, offset: errorCode !== 0 || offset < 0 ? null : offset };
      });
    },
  };
}
