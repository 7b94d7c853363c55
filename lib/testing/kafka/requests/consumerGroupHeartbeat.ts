/*
 * Handles ConsumerGroupHeartbeat (KIP-848), versions 0 and 1. Only Kafka 4 has this API. Not implemented: regular
 * expression subscriptions (they are rejected), authorization and quotas.
 */
import {
  CONSUMER_GROUP_HEARTBEAT,
  JOIN_EPOCH,
  LEAVE_EPOCH,
  STATIC_LEAVE_EPOCH,
} from '../../../kafka/protocol/consumerGroupHeartbeat';
import { type ConsumerSettings, consumerSettings } from '../cluster/consumerSettings';
import type { ConsumerGroup } from '../groups/consumer/ConsumerGroup';
import { ConsumerMember } from '../groups/consumer/ConsumerMember';
import { areSame, byTopicId, NO_PARTITIONS, partitionsIn } from '../groups/consumer/Partitions';
import { Refusal } from '../groups/consumer/Refusal';
import type { Api, RequestOf, ResponseOf } from '../protocol/Api';
import {
  FENCED_MEMBER_EPOCH,
  INVALID_REGULAR_EXPRESSION,
  INVALID_REQUEST,
  UNRELEASED_INSTANCE_ID,
  UNSUPPORTED_ASSIGNOR,
  UNSUPPORTED_VERSION,
} from '../protocol/errorCodes';
import { ONLY_IN_4 } from '../protocol/Generation';
import { requestHandler, type RequestContext } from './RequestHandler';

export const consumerGroupHeartbeat = {
  ...CONSUMER_GROUP_HEARTBEAT,
  newest: { ...ONLY_IN_4, '4': 1 },
} satisfies Api<unknown, never>;

type Request = RequestOf<typeof consumerGroupHeartbeat>;
type Response = ResponseOf<typeof consumerGroupHeartbeat>;

const UNCHANGED = -1;
/** The first version in which a member must generate its own id. In version 0, the broker can generate it. */
const FIRST_WITH_OWN_ID = 1;

export const consumerGroupHeartbeatHandler = requestHandler(consumerGroupHeartbeat, {
  respond(body, context) {
    const { groups, brokerId, cluster, header } = context;
    const settings = consumerSettings(cluster);
    if (!settings.isEnabled) return { errorCode: UNSUPPORTED_VERSION };
    const errorCode = groups.refusal(body.groupId, brokerId);
    if (errorCode !== null) return { errorCode };
    const problem = problemOf(body, header.version);
    if (problem !== null) return new Refusal(INVALID_REQUEST, problem);
    const refusal = refusalOfWishes(body, settings);
    if (refusal !== null) return refusal;
    const isJoining = body.memberEpoch === JOIN_EPOCH;
    const group = isJoining
      ? groups.groupToJoin(body.groupId, body.memberId)
      : groups.findConsumerGroup(body.groupId);
    if (group instanceof Refusal) return group;
    return body.memberEpoch < JOIN_EPOCH ? leave(group, body) : heartbeat(group, body, context);
  },

  fail: (_request, errorCode) => ({ errorCode }),

  topicsOf: ({ subscribedTopicNames }) => subscribedTopicNames ?? [],
});

/** Returns true if Java's `String.trim` would reduce the text to an empty string. */
function isBlank(text: string): boolean {
  return Array.from(text).every((char) => char <= ' ');
}

function problemOf(body: Request, version: number): string | null {
  const { memberId, groupId, instanceId, rackId, memberEpoch } = body;
  const needsId = version >= FIRST_WITH_OWN_ID || memberEpoch > JOIN_EPOCH || memberEpoch === LEAVE_EPOCH;
  const names = { memberId: needsId ? memberId : null, groupId, instanceId, rackId };
  const [blank] = Object.entries(names).find(([, text]) => text !== null && isBlank(text)) ?? [];
  if (blank !== undefined) return `${blank} is blank.`;
  if (memberEpoch < STATIC_LEAVE_EPOCH)
    return `memberEpoch must be ${STATIC_LEAVE_EPOCH} or more, not ${memberEpoch}.`;
  if (memberEpoch === STATIC_LEAVE_EPOCH && instanceId === null)
    return `memberEpoch ${memberEpoch} needs an instanceId.`;
  if (memberEpoch !== JOIN_EPOCH) return null;
  if (body.rebalanceTimeoutMs === UNCHANGED) return 'A join needs rebalanceTimeoutMs.';
  if (body.topicPartitions?.length !== 0) return 'A join needs an empty list of topicPartitions.';
  return hasSubscription(body) ? null : 'A join needs subscribedTopicNames.';
}

function hasSubscription({ subscribedTopicNames, subscribedTopicRegex }: Request): boolean {
  return subscribedTopicNames !== null || subscribedTopicRegex !== null;
}

function refusalOfWishes(
  { serverAssignor, subscribedTopicRegex }: Request,
  { assignors }: ConsumerSettings,
): Refusal | null {
  if (serverAssignor !== null && !assignors.some((name) => name === serverAssignor)) {
    return new Refusal(
      UNSUPPORTED_ASSIGNOR,
      `Unknown assignor ${serverAssignor}. Assignors: ${assignors.join(', ')}.`,
    );
  }
  if (subscribedTopicRegex === null || subscribedTopicRegex === '') return null;
  // Reject subscriptions by regular expression. Kafka evaluates them with RE2J, and JavaScript's RegExp could silently
  // match different topics.
  return new Refusal(
    INVALID_REGULAR_EXPRESSION,
    'Embedded brokers evaluate no regular expressions. Subscribe to topics by name.',
  );
}

function leave(group: ConsumerGroup, { memberId, instanceId, memberEpoch }: Request): Response {
  const member = group.identify({ memberId, groupInstanceId: instanceId });
  if (member instanceof Refusal) return member;
  if (memberEpoch === LEAVE_EPOCH) group.remove([member]);
  else {
    // A static member is leaving temporarily. It stays in the group until its session times out. This request does not
    // restart the session timeout, which keeps counting from the member's previous heartbeat.
    member.epoch = STATIC_LEAVE_EPOCH;
    member.revoked = NO_PARTITIONS;
    member.deadlines.release.stop();
  }
  return { memberId, memberEpoch };
}

function heartbeat(
  group: ConsumerGroup,
  body: Request,
  { groups, header, clientHost }: RequestContext,
): Response {
  const { rebalanceTimeoutMs, subscribedTopicNames, topicPartitions } = body;
  const { assignors, heartbeatIntervalMs } = group.settings;
  const memberId = body.memberId === '' ? groups.newConsumerId() : body.memberId;
  const member = group.refusalIfFull(memberId) ?? admit(group, { ...body, memberId });
  if (member instanceof Refusal) return member;
  member.instanceId = body.instanceId ?? member.instanceId;
  member.rackId = body.rackId ?? member.rackId;
  member.assignor = assignors.find((name) => name === body.serverAssignor) ?? member.assignor;
  if (rebalanceTimeoutMs !== UNCHANGED) member.rebalanceTimeoutMs = rebalanceTimeoutMs;
  member.clientId = header.clientId ?? '';
  member.clientHost = clientHost;
  member.classic = null;
  const before = member.assigned;
  group.update(
    member,
    new Set(subscribedTopicNames ?? member.topics),
    topicPartitions && partitionsIn(topicPartitions),
  );
  // A heartbeat normally omits the fields that have not changed. A "full" heartbeat, such as a join, sets them all. The
  // response includes the assignment if the heartbeat is full or the assignment has changed.
  const isFull = rebalanceTimeoutMs !== UNCHANGED && hasSubscription(body) && topicPartitions !== null;
  const hasNews = isFull || !areSame(before, member.assigned);
  const assignment = hasNews ? { topicPartitions: byTopicId(member.assigned) } : null;
  return { memberId, memberEpoch: member.epoch, heartbeatIntervalMs, assignment };
}

function admit(group: ConsumerGroup, body: Request): ConsumerMember | Refusal {
  const { memberId, memberEpoch, instanceId } = body;
  if (memberEpoch !== JOIN_EPOCH) {
    const member = group.identify({ memberId, groupInstanceId: instanceId });
    return member instanceof Refusal ? member : unlessFenced(member, body);
  }
  const predecessor = group.staticMember(instanceId);
  if (predecessor === undefined) {
    const member = group.get(memberId) ?? new ConsumerMember(memberId);
    return instanceId === null ? unlessFenced(member, body) : member;
  }
  // The group already has a member with this instance id. The joining member may replace it only if the existing member
  // has announced that it is leaving. The classic protocol has no such announcement, so an existing member that uses
  // the classic protocol can always be replaced.
  if (predecessor.classic === null && predecessor.epoch !== STATIC_LEAVE_EPOCH) {
    return new Refusal(
      UNRELEASED_INSTANCE_ID,
      `Member ${predecessor.id} still has the instance id ${instanceId}.`,
    );
  }
  group.handOver(predecessor, memberId);
  return predecessor;
}

/**
 * Checks the member epoch of a heartbeat. Returns the member if the epoch is valid, and otherwise FENCED_MEMBER_EPOCH.
 *
 * The member's current epoch is always valid. The member may also send its previous epoch, because the response with
 * the new epoch may have been lost. The previous epoch is valid only if every partition that the heartbeat lists as
 * owned is still assigned to the member.
 */
function unlessFenced(
  member: ConsumerMember,
  { memberEpoch, topicPartitions }: Request,
): ConsumerMember | Refusal {
  if (memberEpoch === member.epoch) return member;
  const assigned = new Map(
    byTopicId(member.assigned).map(({ topicId, partitions }) => [topicId, partitions]),
  );
  const claimsNoMore = topicPartitions?.every(({ topicId, partitions }) => {
    const allowed = assigned.get(topicId);
    return allowed !== undefined && partitions.every((partition) => allowed.includes(partition));
  });
  if (memberEpoch < member.epoch && memberEpoch === member.previousEpoch && claimsNoMore === true)
    return member;
  return new Refusal(
    FENCED_MEMBER_EPOCH,
    `Member ${member.id} is in epoch ${member.epoch}, not ${memberEpoch}. It has lost its partitions, and has to join again.`,
  );
}
