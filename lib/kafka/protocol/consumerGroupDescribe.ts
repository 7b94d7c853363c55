import type { TopicPartition } from '../../common/types';
import { STATIC_LEAVE_EPOCH } from './consumerGroupHeartbeat';
import { ofOneGroup } from './describeGroups';
import { field, struct } from './encoding/struct';
import {
  array,
  bool,
  int16,
  int32,
  int8,
  lenientString,
  nullableString,
  string,
  uuid,
} from './encoding/types';
import { UNKNOWN_OPERATIONS } from './sharedLayouts';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

const assignment = struct({
  topicPartitions: field(
    array(struct({ topicId: field(uuid), topicName: field(string), partitions: field(array(int32)) })),
  ),
});

export const CONSUMER_GROUP_DESCRIBE = {
  key: 69,
  name: 'ConsumerGroupDescribe',
  flexibleSince: 0,
  clientVersions: { min: 0, max: 1 },
  request: struct({ groupIds: field(array(string)), includeAuthorizedOperations: field(bool) }),
  response: struct({
    throttleTimeMs: field(int32),
    groups: field(
      array(
        struct({
          errorCode: field(int16),
          errorMessage: field(nullableString),
          groupId: field(string),
          groupState: field(string),
          groupEpoch: field(int32),
          assignmentEpoch: field(int32),
          assignorName: field(string),
          members: field(
            array(
              struct({
                memberId: field(string),
                instanceId: field(nullableString),
                rackId: field(nullableString),
                memberEpoch: field(int32),
                clientId: field(lenientString),
                clientHost: field(string),
                subscribedTopicNames: field(array(string)),
                subscribedTopicRegex: field(nullableString),
                assignment: field(assignment),
                targetAssignment: field(assignment),
                memberType: field(int8, { since: 1, fallback: -1 }),
              }),
            ),
          ),
          authorizedOperations: field(int32, { fallback: UNKNOWN_OPERATIONS }),
        }),
      ),
    ),
  }),
} satisfies Api;

/** The names of the group protocols, indexed by the `memberType` field of the response. */
const PROTOCOLS = ['classic', 'consumer'] as const;

export interface PlannedPartition extends TopicPartition {
  readonly topicId: string;
}

interface ConsumerGroupMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  /** The group protocol that the member uses. Null if the coordinator does not report it. */
  readonly protocol: (typeof PROTOCOLS)[number] | null;
  /**
   * True for a static member that has shut down. The coordinator keeps its partitions for it until its session expires.
   */
  readonly isAway: boolean;
  readonly clientId: string;
  readonly host: string;
  /** The topics that the member subscribes to by name, as opposed to by regular expression. */
  readonly topics: readonly string[];
  readonly partitions: readonly TopicPartition[];
  /** The member's target assignment: the partitions that it will own once their current owners have released them. */
  readonly target: readonly PlannedPartition[];
}

export interface DescribedConsumerGroup {
  readonly errorCode: number;
  readonly group: string;
  /** The state of the group. It is `Stable` only when every member owns the partitions of its target assignment. */
  readonly state: string;
  readonly assignor: string;
  /** The group epoch, which increases whenever the members or their subscribed topics change. */
  readonly groupEpoch: number;
  /** The group epoch for which the target assignment was computed. */
  readonly assignmentEpoch: number;
  readonly members: readonly ConsumerGroupMember[];
}

/** Describes groups that use the protocol of KIP-848. For other groups the error is GROUP_ID_NOT_FOUND. */
export function consumerGroupDescribeRequest(
  groups: readonly string[],
): KafkaRequest<readonly DescribedConsumerGroup[]> {
  return declaredRequest(CONSUMER_GROUP_DESCRIBE, { groupIds: groups }, (response) =>
    response.groups.map(
      ({ errorCode, groupId, groupState, assignorName, groupEpoch, assignmentEpoch, members }) => ({
        errorCode,
        group: groupId,
        state: groupState,
        assignor: assignorName,
        groupEpoch,
        assignmentEpoch,
        members: members.map((member) => ({
          memberId: member.memberId,
          instanceId: member.instanceId,
          protocol: PROTOCOLS[member.memberType] ?? null,
          isAway: member.memberEpoch === STATIC_LEAVE_EPOCH,
          clientId: member.clientId,
          host: member.clientHost,
          topics: member.subscribedTopicNames,
          partitions: member.assignment.topicPartitions.flatMap(({ topicName, partitions }) =>
            partitions.map((partition) => ({ topic: topicName, partition })),
          ),
          target: member.targetAssignment.topicPartitions.flatMap(({ topicId, topicName, partitions }) =>
            partitions.map((partition) => ({ topicId, topic: topicName, partition })),
          ),
        })),
      }),
    ),
  );
}

/** Describes a single group that uses the protocol of KIP-848. */
export function describeConsumerGroupRequest(group: string): KafkaRequest<DescribedConsumerGroup> {
  return ofOneGroup(consumerGroupDescribeRequest([group]));
}
