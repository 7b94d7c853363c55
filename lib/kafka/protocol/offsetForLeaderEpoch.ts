import type { TopicPartition } from '../../common/types';
import { field, struct } from './encoding/struct';
import { array, int16, int32, int64, string } from './encoding/types';
import { byTopic, type PartitionResponse } from './topicGroups';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

export const OFFSET_FOR_LEADER_EPOCH = {
  key: 23,
  name: 'OffsetForLeaderEpoch',
  flexibleSince: 4,
  // Versions before 3 are not used. A broker that supports only those versions requires the permissions of a replica
  // for this request, which consumers normally lack.
  clientVersions: { min: 3, max: 4 },
  request: struct({
    replicaId: field(int32, { since: 3, fallback: -2 }),
    topics: field(
      array(
        struct({
          topic: field(string),
          partitions: field(
            array(
              struct({
                partition: field(int32),
                currentLeaderEpoch: field(int32, { since: 2, fallback: -1 }),
                leaderEpoch: field(int32),
              }),
            ),
          ),
        }),
      ),
    ),
  }),
  response: struct({
    throttleTimeMs: field(int32, { since: 2 }),
    topics: field(
      array(
        struct({
          topic: field(string),
          partitions: field(
            array(
              struct({
                errorCode: field(int16),
                partition: field(int32),
                leaderEpoch: field(int32, { since: 1, fallback: -1 }),
                endOffset: field(int64, { fallback: -1 }),
              }),
            ),
          ),
        }),
      ),
    ),
  }),
} satisfies Api;

export interface EpochQuery extends TopicPartition {
  /** The leader epoch that the client knows. The broker returns an error if its own epoch differs. */
  readonly currentLeaderEpoch: number;
  /** The leader epoch whose end offset is requested. */
  readonly leaderEpoch: number;
}

export interface EpochEnd extends PartitionResponse {
  /** The highest epoch in the leader's log that is not greater than the requested epoch, or -1 if it is unknown. */
  readonly leaderEpoch: number;
  /** The offset after the last message of `leaderEpoch`, or -1 if it is unknown. */
  readonly endOffset: number;
}

/** The replica id that identifies a request as coming from a consumer rather than a broker. */
const CONSUMER = -1;

/** Asks a partition leader for the end offsets of leader epochs, which show whether its log was truncated (KIP-320). */
export function offsetForLeaderEpochRequest(
  queries: readonly EpochQuery[],
): KafkaRequest<readonly EpochEnd[]> {
  const topics = byTopic(queries, (query) => query).map(({ name, partitions }) => ({
    topic: name,
    partitions,
  }));
  return declaredRequest(OFFSET_FOR_LEADER_EPOCH, { replicaId: CONSUMER, topics }, (response) =>
    response.topics.flatMap(({ topic, partitions }) => partitions.map((end) => ({ topic, ...end }))),
  );
}
