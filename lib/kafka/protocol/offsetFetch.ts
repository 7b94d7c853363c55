import type { TopicPartition } from '../../common/types';
import { field, struct } from './encoding/struct';
import { array, bool, int16, int32, int64, nullableArray, nullableString, string } from './encoding/types';
import { NONE } from './errorCodes';
import { NO_EPOCH } from './leaderEpoch';
import { topicsWith } from './sharedLayouts';
import { byTopic, type PartitionResponse } from './topicGroups';
import { type Api, declaredRequest, type KafkaRequest, type ResponseOf } from './wire';

const wantedTopic = struct({ name: field(string), partitionIndexes: field(array(int32)) });

const storedTopics = topicsWith({
  partitionIndex: field(int32),
  committedOffset: field(int64),
  committedLeaderEpoch: field(int32, { since: 5, fallback: -1 }),
  metadata: field(nullableString, { fallback: '' }),
  errorCode: field(int16),
});

/**
 * The layout of OffsetFetch. Null in `topics` requests all offsets. Since version 8, a request can name several groups.
 */
export const OFFSET_FETCH = {
  key: 9,
  name: 'OffsetFetch',
  flexibleSince: 6,
  // Version 0 is not used, because it reads the offsets from ZooKeeper.
  clientVersions: { min: 1, max: 7 },
  request: struct({
    groupId: field(string, { until: 7 }),
    topics: field(nullableArray(wantedTopic), { until: 7, nullableSince: 2, fallback: [] }),
    groups: field(
      array(
        struct({
          groupId: field(string),
          memberId: field(nullableString, { since: 9 }),
          memberEpoch: field(int32, { since: 9, fallback: -1 }),
          topics: field(nullableArray(wantedTopic), { fallback: [] }),
        }),
      ),
      { since: 8 },
    ),
    requireStable: field(bool, { since: 7 }),
  }),
  response: struct({
    throttleTimeMs: field(int32, { since: 3 }),
    topics: field(storedTopics, { until: 7 }),
    errorCode: field(int16, { since: 2, until: 7 }),
    groups: field(
      array(struct({ groupId: field(string), topics: field(storedTopics), errorCode: field(int16) })),
      { since: 8 },
    ),
  }),
} satisfies Api;

export interface StoredPartition extends PartitionResponse {
  /** The committed offset. It is negative if no offset is stored, and Infinity if it exceeds 2^53. */
  readonly offset: number;
  readonly leaderEpoch: number;
  /** The metadata string that was committed with the offset. Undefined if it is empty. */
  readonly metadata?: string;
}

const NOTHING_STORED = { offset: -1, leaderEpoch: NO_EPOCH };
const FIRST_WITH_ALL_TOPICS = 2;

/**
 * Builds a request for the committed offsets of a group, to be sent to its coordinator. If an error concerns the whole
 * group, the result repeats it for every requested partition, as in OffsetFetch v1. The function throws if `partitions`
 * is empty, because Kafka 0.9 would take an empty list to mean all partitions.
 *
 * `requireStable` matters if an offset was committed in a transaction that is still open. With this option, the broker
 * returns the error UNSTABLE_OFFSET_COMMIT for that partition (KIP-447). Versions before 7 lack the option, and return
 * the offset from before the transaction.
 */
export function offsetFetchRequest(
  group: string,
  partitions: readonly TopicPartition[],
  { requireStable }: { readonly requireStable: boolean },
): KafkaRequest<readonly StoredPartition[]> {
  if (partitions.length === 0) throw new RangeError('an offset request needs at least one partition');
  const topics = byTopic(partitions, ({ partition }) => partition).map(
    ({ name, partitions: partitionIndexes }) => ({ name, partitionIndexes }),
  );
  return declaredRequest(OFFSET_FETCH, { groupId: group, topics, requireStable }, (response) => {
    const { errorCode } = response;
    if (errorCode === NONE) return storedIn(response);
    return partitions.map(({ topic, partition }) => ({ topic, partition, errorCode, ...NOTHING_STORED }));
  });
}

/** Reads all committed offsets of a group (Kafka 0.10.2 and later). */
export function allOffsetsRequest(
  group: string,
  { requireStable = false } = {},
): KafkaRequest<{ readonly partitions: readonly StoredPartition[]; readonly errorCode: number }> {
  return {
    ...declaredRequest(OFFSET_FETCH, { groupId: group, topics: null, requireStable }, (response) => ({
      partitions: storedIn(response),
      errorCode: response.errorCode,
    })),
    minVersion: FIRST_WITH_ALL_TOPICS,
  };
}

function storedIn({ topics }: ResponseOf<typeof OFFSET_FETCH>): StoredPartition[] {
  return topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, errorCode, committedOffset, committedLeaderEpoch, metadata }) => ({
      topic: name,
      partition: partitionIndex,
      errorCode,
      offset: committedOffset,
      leaderEpoch: committedLeaderEpoch,
      ...(metadata !== null && metadata !== '' && { metadata }),
    })),
  );
}
