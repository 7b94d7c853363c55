import { field, struct } from './encoding/struct';
import { array, bool, bytes, int16, int32, lenientBytes, nullableString, string } from './encoding/types';
import { NONE } from './errorCodes';
import { type Api, declaredRequest, type KafkaRequest, type ResponseOf } from './wire';

/* This file defines the requests of the classic group protocol: JoinGroup, SyncGroup, Heartbeat and LeaveGroup. */

export const JOIN_GROUP = {
  key: 11,
  name: 'JoinGroup',
  flexibleSince: 6,
  clientVersions: { min: 0, max: 9 },
  request: struct({
    groupId: field(string),
    sessionTimeoutMs: field(int32),
    rebalanceTimeoutMs: field(int32, { since: 1, fallback: -1 }),
    memberId: field(string),
    groupInstanceId: field(nullableString, { since: 5 }),
    protocolType: field(string),
    protocols: field(array(struct({ name: field(string), metadata: field(bytes) }))),
    reason: field(nullableString, { since: 8 }),
  }),
  response: struct({
    throttleTimeMs: field(int32, { since: 2 }),
    errorCode: field(int16),
    generationId: field(int32, { fallback: -1 }),
    protocolType: field(nullableString, { since: 7 }),
    protocolName: field(nullableString, { nullableSince: 7, fallback: '' }),
    leader: field(string),
    skipAssignment: field(bool, { since: 9 }),
    memberId: field(string),
    members: field(
      array(
        struct({
          memberId: field(string),
          groupInstanceId: field(nullableString, { since: 5 }),
          metadata: field(lenientBytes),
        }),
      ),
    ),
  }),
} satisfies Api;

export const SYNC_GROUP = {
  key: 14,
  name: 'SyncGroup',
  flexibleSince: 4,
  // Version 5 is not needed. It only adds the protocol type and name, which the generation already determines.
  clientVersions: { min: 0, max: 4 },
  request: struct({
    groupId: field(string),
    generationId: field(int32),
    memberId: field(string),
    groupInstanceId: field(nullableString, { since: 3 }),
    protocolType: field(nullableString, { since: 5 }),
    protocolName: field(nullableString, { since: 5 }),
    assignments: field(array(struct({ memberId: field(string), assignment: field(bytes) }))),
  }),
  response: struct({
    throttleTimeMs: field(int32, { since: 1 }),
    errorCode: field(int16),
    protocolType: field(nullableString, { since: 5 }),
    protocolName: field(nullableString, { since: 5 }),
    assignment: field(lenientBytes),
  }),
} satisfies Api;

export const HEARTBEAT = {
  key: 12,
  name: 'Heartbeat',
  flexibleSince: 4,
  clientVersions: { min: 0, max: 4 },
  request: struct({
    groupId: field(string),
    generationId: field(int32),
    memberId: field(string),
    groupInstanceId: field(nullableString, { since: 3 }),
  }),
  response: struct({
    throttleTimeMs: field(int32, { since: 1 }),
    errorCode: field(int16),
  }),
} satisfies Api;

/** The layout of LeaveGroup. Up to version 2, a request removes one member; later versions can remove several. */
export const LEAVE_GROUP = {
  key: 13,
  name: 'LeaveGroup',
  flexibleSince: 4,
  clientVersions: { min: 0, max: 5 },
  request: struct({
    groupId: field(string),
    memberId: field(string, { until: 2 }),
    members: field(
      array(
        struct({
          memberId: field(string),
          groupInstanceId: field(nullableString),
          reason: field(nullableString, { since: 5 }),
        }),
      ),
      { since: 3 },
    ),
  }),
  response: struct({
    throttleTimeMs: field(int32, { since: 1 }),
    errorCode: field(int16),
    members: field(
      array(
        struct({
          memberId: field(string),
          groupInstanceId: field(nullableString),
          errorCode: field(int16),
        }),
      ),
      { since: 3 },
    ),
  }),
} satisfies Api;

/**
 * The protocol type that consumers send in JoinGroup. Consumers cannot join a group that has another protocol type,
 * such as a Kafka Connect group.
 */
const PROTOCOL_TYPE = 'consumer';

/** A member of a group, as the coordinator knows it. */
export interface MemberIdentity {
  readonly group: string;
  /** The member id, which is empty until the coordinator has assigned an id. */
  readonly memberId: string;
  /** The member's `group.instance.id`, or null if it is not a static member. */
  readonly instanceId: string | null;
}

/** A member in one generation of its group. */
export interface GenerationIdentity extends MemberIdentity {
  readonly generationId: number;
}

export interface JoinGroupParameters extends MemberIdentity {
  readonly sessionTimeoutMs: number;
  /**
   * How long the coordinator waits for all members to rejoin. JoinGroup v0 lacks the field and uses the session
   * timeout.
   */
  readonly rebalanceTimeoutMs: number;
  /** The assignors that the member supports, in order of preference, each with the member's encoded subscription. */
  readonly protocols: readonly { readonly name: string; readonly metadata: Buffer }[];
}

export interface JoinedMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly metadata: Buffer;
}

export interface JoinGroupResponse {
  readonly errorCode: number;
  readonly generationId: number;
  /**
   * The name of the assignor that the coordinator has chosen. In a group that uses the protocol of KIP-848, it is this
   * member's first assignor, although the broker computes the assignment itself.
   */
  readonly protocolName: string;
  /** The member id of the group leader. Empty if the broker computes the assignment itself. */
  readonly leaderId: string;
  /**
   * True if the leader must not compute an assignment, because all members keep their partitions. This happens when the
   * leader is a static member that has restarted.
   */
  readonly skipAssignment: boolean;
  readonly memberId: string;
  /** All members of the group if this member is the leader. Otherwise the list is empty. */
  readonly members: readonly JoinedMember[];
}

/** Joins a group. The coordinator responds when all members have joined, or the rebalance timeout has passed. */
export function joinGroupRequest({
  group,
  instanceId,
  ...parameters
}: JoinGroupParameters): KafkaRequest<JoinGroupResponse> {
  return declaredRequest(
    JOIN_GROUP,
    { ...parameters, groupId: group, groupInstanceId: instanceId, protocolType: PROTOCOL_TYPE },
    ({ errorCode, generationId, protocolName, leader, skipAssignment, memberId, members }) => ({
      errorCode,
      generationId,
      protocolName: protocolName ?? '',
      leaderId: leader,
      skipAssignment,
      memberId,
      members: members.map(({ groupInstanceId, ...member }) => ({ ...member, instanceId: groupInstanceId })),
    }),
  );
}

/**
 * Builds a SyncGroup request. The leader sends the assignments of all members, and other members send an empty map. The
 * response arrives once the leader has sent its request, and contains this member's assignment.
 */
export function syncGroupRequest(
  { group, generationId, memberId, instanceId }: GenerationIdentity,
  assignments: ReadonlyMap<string, Buffer>,
): KafkaRequest<{ readonly errorCode: number; readonly assignment: Buffer }> {
  return declaredRequest(
    SYNC_GROUP,
    {
      groupId: group,
      generationId,
      memberId,
      groupInstanceId: instanceId,
      assignments: Array.from(assignments, ([id, assignment]) => ({ memberId: id, assignment })),
    },
    ({ errorCode, assignment }) => ({ errorCode, assignment }),
  );
}

export function heartbeatRequest({
  group,
  generationId,
  memberId,
  instanceId,
}: GenerationIdentity): KafkaRequest<{ readonly errorCode: number }> {
  const fields = { groupId: group, generationId, memberId, groupInstanceId: instanceId };
  return declaredRequest(HEARTBEAT, fields, ({ errorCode }) => ({ errorCode }));
}

/**
 * Leaves the group, so that the coordinator reassigns this member's partitions without waiting for the session timeout.
 */
export function leaveGroupRequest({
  group,
  memberId,
}: MemberIdentity): KafkaRequest<{ readonly errorCode: number }> {
  const fields = { groupId: group, memberId, members: [{ memberId }] };
  return declaredRequest(LEAVE_GROUP, fields, leaveResult);
}

/** The first version of LeaveGroup that can name a static member (Kafka 2.4). */
export const LEAVE_BY_INSTANCE_ID = 3;

/**
 * Removes a static member from its group by instance id, as an administrator does. It works with both group protocols.
 */
export function removeMemberRequest(
  group: string,
  instanceId: string,
): KafkaRequest<{ readonly errorCode: number }> {
  const fields = { groupId: group, members: [{ memberId: '', groupInstanceId: instanceId }] };
  return { ...declaredRequest(LEAVE_GROUP, fields, leaveResult), minVersion: LEAVE_BY_INSTANCE_ID };
}

function leaveResult({ errorCode, members }: ResponseOf<typeof LEAVE_GROUP>): { readonly errorCode: number } {
  return { errorCode: errorCode === NONE ? (members[0]?.errorCode ?? NONE) : errorCode };
}
