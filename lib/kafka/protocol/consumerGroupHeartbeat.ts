import { field, nullableStruct, struct } from './encoding/struct';
import { array, int16, int32, nullableArray, nullableString, string, uuid } from './encoding/types';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

const partitionsOfTopic = struct({ topicId: field(uuid), partitions: field(array(int32)) });

/**
 * ConsumerGroupHeartbeat, with which a member of a KIP-848 group joins, heartbeats and leaves. In the request, null or
 * -1 means that a field has not changed since the previous heartbeat.
 */
export const CONSUMER_GROUP_HEARTBEAT = {
  key: 68,
  name: 'ConsumerGroupHeartbeat',
  flexibleSince: 0,
  // Version 0 is not used, because it belongs to the preview of the protocol in Kafka 3.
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
/**
 * The member epoch that a static member sends when it leaves. The coordinator then keeps the member's partitions until
 * the session expires, so that a restarted member with the same instance id gets them back.
 */
export const STATIC_LEAVE_EPOCH = -2;

export interface PartitionsOfTopic {
  readonly topicId: string;
  readonly partitions: readonly number[];
}

export interface ConsumerGroupHeartbeat {
  readonly group: string;
  /** The member id. In this protocol, the client generates the id, not the coordinator. */
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly rebalanceTimeoutMs: number;
  readonly topics: readonly string[];
  /** The name of the server-side assignor. If it is null, the broker chooses the assignor. */
  readonly assignor: string | null;
  /**
   * The partitions that the member owns. Omitting a partition tells the coordinator that the member has released it.
   * The list must be empty if `memberEpoch` is JOIN_EPOCH.
   */
  readonly owned: readonly PartitionsOfTopic[];
}

export interface ConsumerGroupHeartbeatResult {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly memberEpoch: number;
  readonly heartbeatIntervalMs: number;
  /**
   * The member's complete current assignment. Null means that it has not changed; an empty list means no partitions.
   */
  readonly assignment: readonly PartitionsOfTopic[] | null;
}

/**
 * Builds a heartbeat request. The request always includes all fields, even unchanged ones. The broker answers such a
 * full request with the member's assignment, even if the assignment has not changed. So a lost response does no harm,
 * because the next response repeats the assignment.
 */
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
