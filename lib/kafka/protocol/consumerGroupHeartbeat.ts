import { field, nullableStruct, struct } from './encoding/struct';
import { array, int16, int32, nullableArray, nullableString, string, uuid } from './encoding/types';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

const partitionsOfTopic = struct({ topicId: field(uuid), partitions: field(array(int32)) });

/** The one request of the group protocol of KIP-848. In a request, null and -1 mean "unchanged". */
export const CONSUMER_GROUP_HEARTBEAT = {
  key: 68,
  name: 'ConsumerGroupHeartbeat',
  flexibleSince: 0,
  // Version 0 belongs to the preview in Kafka 3.
  clientVersions: { min: 1, max: 1 },
  request: struct({
    groupId: field(string),
    memberId: field(string),
    memberEpoch: field(int32),
    instanceId: field(nullableString),
    rackId: field(nullableString),
    rebalanceTimeoutMs: field(int32, { fallback: -1 }),
    subscribedTopicNames: field(nullableArray(string)),
    subscribedTopicRegex: field(nullableString, { since: 1 }),
    serverAssignor: field(nullableString),
    topicPartitions: field(nullableArray(partitionsOfTopic)),
  }),
  response: struct({
    throttleTimeMs: field(int32),
    errorCode: field(int16),
    errorMessage: field(nullableString),
    memberId: field(nullableString),
    memberEpoch: field(int32),
    heartbeatIntervalMs: field(int32),
    assignment: field(nullableStruct({ topicPartitions: field(array(partitionsOfTopic)) })),
  }),
} satisfies Api;

export const JOIN_EPOCH = 0;
export const LEAVE_EPOCH = -1;
/** A static member leaves with it, and its partitions wait for a successor until the session ends. */
export const STATIC_LEAVE_EPOCH = -2;

export interface PartitionsOfTopic {
  readonly topicId: string;
  readonly partitions: readonly number[];
}

export interface ConsumerGroupHeartbeat {
  readonly group: string;
  /** The member chooses it. */
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly rebalanceTimeoutMs: number;
  readonly topics: readonly string[];
  /** Null leaves the choice to the broker. */
  readonly assignor: string | null;
  /** Leaving a partition out releases it. Must be empty with JOIN_EPOCH. */
  readonly owned: readonly PartitionsOfTopic[];
}

export interface ConsumerGroupHeartbeatResult {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly memberEpoch: number;
  readonly heartbeatIntervalMs: number;
  /** All that the member may use now. Null means no news, and empty means nothing. */
  readonly assignment: readonly PartitionsOfTopic[] | null;
}

/** Always has all fields: the broker then repeats the assignment, so a lost response does no harm. */
export function consumerGroupHeartbeatRequest({
  group,
  topics,
  assignor,
  owned,
  ...member
}: ConsumerGroupHeartbeat): KafkaRequest<ConsumerGroupHeartbeatResult> {
  return declaredRequest(
    CONSUMER_GROUP_HEARTBEAT,
    {
      ...member,
      groupId: group,
      subscribedTopicNames: topics,
      serverAssignor: assignor,
      topicPartitions: owned,
    },
    ({ errorCode, errorMessage, memberEpoch, heartbeatIntervalMs, assignment }) => ({
      errorCode,
      errorMessage,
      memberEpoch,
      heartbeatIntervalMs,
      assignment: assignment?.topicPartitions ?? null,
    }),
  );
}
