import type { TopicPartition } from '../../common/types';
import { field, struct } from './encoding/struct';
import { array, int16, int32, int64, int8 } from './encoding/types';
import { NONE } from './errorCodes';
import { ISOLATION_LEVELS, type IsolationLevel } from './isolationLevel';
import { NO_EPOCH } from './leaderEpoch';
import { topicsWith } from './sharedLayouts';
import { byTopic, type PartitionResponse } from './topicGroups';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

/**
 * The layout of ListOffsets. Version 0 returns a list of segment offsets per partition, and later versions one offset.
 */
export const LIST_OFFSETS = {
  key: 2,
  name: 'ListOffsets',
  flexibleSince: 6,
  clientVersions: { min: 0, max: 8 },
  request: struct({
    replicaId: field(int32),
    isolationLevel: field(int8, { since: 2 }),
    topics: field(
      topicsWith({
        partitionIndex: field(int32),
        currentLeaderEpoch: field(int32, { since: 4, fallback: -1 }),
        timestamp: field(int64),
        maxNumOffsets: field(int32, { until: 0, fallback: 1 }),
      }),
    ),
    timeoutMs: field(int32, { since: 10 }),
  }),
  response: struct({
    throttleTimeMs: field(int32, { since: 2 }),
    topics: field(
      topicsWith({
        partitionIndex: field(int32),
        errorCode: field(int16),
        oldStyleOffsets: field(array(int64), { until: 0 }),
        timestamp: field(int64, { since: 1, fallback: -1 }),
        offset: field(int64, { since: 1, fallback: -1 }),
        leaderEpoch: field(int32, { since: 4, fallback: -1 }),
      }),
    ),
  }),
} satisfies Api;

export interface OffsetQuery extends TopicPartition {
  /**
   * Which offset to look up:
   *
   * - `smallest`: the first offset in the log
   * - `largest`: the offset after the last message that can be read
   * - `newest`: the offset of the message with the largest timestamp
   * - `smallestLocal`: the first offset that the broker can read without tiered storage
   * - a timestamp: the offset of the first message with that timestamp or a later one
   */
  readonly time: keyof typeof TIMES | number;
  /** The leader epoch that the client knows. If it is given, the broker returns an error if its own epoch differs. */
  readonly currentLeaderEpoch?: number;
}

export interface ListedOffset extends PartitionResponse {
  /** The offset that was found. Null if the broker found none or returned an error, and Infinity if it exceeds 2^53. */
  readonly offset: number | null;
  /** The timestamp of the message that a lookup by timestamp or for `newest` has found. For other lookups it is -1. */
  readonly timestampMs: number;
  readonly leaderEpoch: number;
}

/** The replica id that identifies a request as coming from a consumer rather than a broker. */
const CONSUMER = -1;
const TIMES = {
  largest: { timestamp: -1, since: 0 },
  smallest: { timestamp: -2, since: 0 },
  newest: { timestamp: -3, since: 7 },
  smallestLocal: { timestamp: -4, since: 8 },
} as const;
/** The first ListOffsets version that searches by message timestamps. Version 0 uses the times of the segment files. */
const FIRST_WITH_TIMESTAMPS = 1;

/**
 * Builds a ListOffsets request. With `read_committed`, `largest` returns the start of the first open transaction.
 * `queries` must contain each partition at most once: given a duplicate, Kafka 0.8 responds to only one of the entries,
 * and later brokers reject both with INVALID_REQUEST.
 */
export function listOffsetsRequest(
  queries: readonly OffsetQuery[],
  isolationLevel: IsolationLevel,
): KafkaRequest<readonly ListedOffset[]> {
  const fields = {
    replicaId: CONSUMER,
    isolationLevel: ISOLATION_LEVELS[isolationLevel],
    topics: byTopic(queries, ({ partition, time, currentLeaderEpoch = NO_EPOCH }) => ({
      partitionIndex: partition,
      currentLeaderEpoch,
      timestamp: meaningOf(time).timestamp,
    })),
  };
  return {
    ...declaredRequest(LIST_OFFSETS, fields, ({ topics }) =>
      topics.flatMap(({ name, partitions }) =>
        partitions.map(({ partitionIndex, errorCode, oldStyleOffsets, offset, timestamp, leaderEpoch }) => {
          const found = oldStyleOffsets[0] ?? offset;
          return {
            topic: name,
            partition: partitionIndex,
            errorCode,
            offset: errorCode !== NONE || found < 0 ? null : found,
            timestampMs: timestamp,
            leaderEpoch,
          };
        }),
      ),
    ),
    minVersion: queries.reduce((min, { time }) => Math.max(min, meaningOf(time).since), 0),
  };
}

function meaningOf(time: OffsetQuery['time']): { readonly timestamp: number; readonly since: number } {
  return typeof time === 'number' ? { timestamp: time, since: FIRST_WITH_TIMESTAMPS } : TIMES[time];
}
