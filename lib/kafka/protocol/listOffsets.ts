import type { TopicPartition } from '../../common/types';
import { field, struct } from './encoding/struct';
import { array, int16, int32, int64, int8 } from './encoding/types';
import { NONE } from './errorCodes';
import { ISOLATION_LEVELS, type IsolationLevel } from './isolationLevel';
import { NO_EPOCH } from './leaderEpoch';
import { topicsWith } from './sharedLayouts';
import { byTopic, type PartitionResponse } from './topicGroups';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

/** Version 0 returns a list of segment offsets, later versions one offset. */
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
   * - `smallest`: the first offset in the log
   * - `largest`: the offset after the last message that can be read
   * - `newest`: the message with the largest timestamp
   * - `smallestLocal`: the first offset that the broker need not read from tiered storage
   * - a timestamp: the first message that is at least as new
   */
  readonly time: keyof typeof TIMES | number;
  /** The broker refuses the query if it is in another epoch. Default: not checked. */
  readonly currentLeaderEpoch?: number;
}

export interface ListedOffset extends PartitionResponse {
  /** Null if the broker returns none, as it always does with an error. Infinity above 2^53. */
  readonly offset: number | null;
  /** Of the message that a query by timestamp has found; otherwise -1. */
  readonly timestampMs: number;
  readonly leaderEpoch: number;
}

/** Replica id of a consumer. */
const CONSUMER = -1;
const TIMES = {
  largest: { timestamp: -1, since: 0 },
  smallest: { timestamp: -2, since: 0 },
  newest: { timestamp: -3, since: 7 },
  smallestLocal: { timestamp: -4, since: 8 },
} as const;
/** Version 0 compares a timestamp with those of the log's files. */
const FIRST_WITH_TIMESTAMPS = 1;

/**
 * With read_committed, the largest offset is the start of the first open transaction. Request each partition at most once: of
 * two entries for one partition, 0.8 responds to only one, and later brokers reject both with INVALID_REQUEST.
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
