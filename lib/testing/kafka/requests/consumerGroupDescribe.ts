/*
 * Handles ConsumerGroupDescribe (KIP-848), versions 0 and 1. Only Kafka 4 has this API. Not implemented: the racks of
 * classic members, authorization (clients may do everything) and quotas.
 */
import { CONSUMER_GROUP_DESCRIBE } from '../../../kafka/protocol/consumerGroupDescribe';
import { consumerSettings } from '../cluster/consumerSettings';
import type { ConsumerGroup } from '../groups/consumer/ConsumerGroup';
import { byTopicName } from '../groups/consumer/Partitions';
import { Refusal } from '../groups/consumer/Refusal';
import type { Api, ResponseOf } from '../protocol/Api';
import { UNKNOWN_SERVER_ERROR, UNSUPPORTED_VERSION } from '../protocol/errorCodes';
import { ONLY_IN_4 } from '../protocol/Generation';
import { GROUP_OPERATIONS_OF_4 } from './describeGroups';
import { requestHandler } from './RequestHandler';

export const consumerGroupDescribe = {
  ...CONSUMER_GROUP_DESCRIBE,
  newest: { ...ONLY_IN_4, '4': 1 },
} satisfies Api<unknown, never>;

type Response = ResponseOf<typeof consumerGroupDescribe>;
type Described = NonNullable<Response['groups']>[number];

const CLASSIC_MEMBER = 0;
const CONSUMER_MEMBER = 1;

export const consumerGroupDescribeHandler = requestHandler(consumerGroupDescribe, {
  respond({ groupIds, includeAuthorizedOperations }, { groups, brokerId, cluster }) {
    if (!consumerSettings(cluster).isEnabled) return failed(groupIds, UNSUPPORTED_VERSION);
    // Imitate a quirk of Kafka 4.0.0. If a group id is empty, that release fails to encode the error for that group.
    // All groups in the request then get UNKNOWN_SERVER_ERROR.
    if (groupIds.includes('')) return failed(groupIds, UNKNOWN_SERVER_ERROR);
    return {
      groups: groupIds.map((groupId) => {
        const errorCode = groups.refusal(groupId, brokerId);
        if (errorCode !== null) return { errorCode, groupId };
        const group = groups.findConsumerGroup(groupId);
        if (group instanceof Refusal)
          return { errorCode: group.errorCode, errorMessage: group.errorMessage, groupId };
        return {
          ...described(group),
          ...(includeAuthorizedOperations && { authorizedOperations: GROUP_OPERATIONS_OF_4 }),
        };
      }),
    };
  },

  fail: ({ groupIds }, errorCode) => failed(groupIds, errorCode),
});

function failed(groupIds: readonly string[], errorCode: number): Response {
  return { groups: groupIds.map((groupId) => ({ errorCode, groupId })) };
}

function described(group: ConsumerGroup): Described {
  return {
    groupId: group.id,
    groupState: group.state,
    groupEpoch: group.epoch,
    assignmentEpoch: group.targetEpoch,
    assignorName: group.assignor,
    members: group.members.map((member) => ({
      memberId: member.id,
      instanceId: member.instanceId,
      rackId: member.rackId,
      memberEpoch: member.epoch,
      clientId: member.clientId,
      clientHost: member.clientHost,
      subscribedTopicNames: [...member.topics],
      subscribedTopicRegex: '',
      assignment: { topicPartitions: byTopicName(member.assigned, group.knownTopics) },
      targetAssignment: { topicPartitions: byTopicName(member.target, group.knownTopics) },
      memberType: member.classic === null ? CONSUMER_MEMBER : CLASSIC_MEMBER,
    })),
  };
}
