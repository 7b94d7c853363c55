import { field, struct } from './encoding/struct';
import { array, bool, bytes, int16, int32, lenientBytes, nullableString, string } from './encoding/types';
import { NONE } from './errorCodes';
import { type Api, declaredRequest, type KafkaRequest, type ResponseOf } from './wire';

/* The requests of a member whose group the brokers coordinate. */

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
  // Version 5 only repeats the protocol, which the generation already determines.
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

/** Up to version 2, a request removes one member; later versions remove several. */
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

/** Groups of other types, such as those of Kafka Connect, reject consumers. */
const PROTOCOL_TYPE = 'consumer';

/** A member of a group, as the coordinator knows it. */
export interface MemberIdentity {
  readonly group: string;
  /** Empty before the coordinator has assigned one. */
  readonly memberId: string;
  /** `group.instance.id`; null for a dynamic member. */
  readonly instanceId: string | null;
}

/** A member in one generation of its group. */
export interface GenerationIdentity extends MemberIdentity {
  readonly generationId: number;
}

export interface JoinGroupParameters extends MemberIdentity {
  readonly sessionTimeoutMs: number;
  /** How long the coordinator waits for the other members. Version 0 uses the session timeout. */
  readonly rebalanceTimeoutMs: number;
  /** Assignors by name, the preferred one first, each with the member's subscription. */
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
  /** The assignor that all members support. Empty if the brokers assign. */
  readonly protocolName: string;
  /** Member id of the leader. Empty if the brokers assign. */
  readonly leaderId: string;
  /** The leader must not assign: everyone keeps their partitions (a static leader that restarted). */
  readonly skipAssignment: boolean;
  readonly memberId: string;
  /** Only the leader gets the members. */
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

/** Sends the leader's assignment, or none, and gets this member's part of it once the leader has sent it. */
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

/** Tells the coordinator to give this member's partitions to the others now, instead of after the session timeout. */
export function leaveGroupRequest({
  group,
  memberId,
}: MemberIdentity): KafkaRequest<{ readonly errorCode: number }> {
  const fields = { groupId: group, memberId, members: [{ memberId }] };
  return declaredRequest(LEAVE_GROUP, fields, leaveResult);
}

/** The first version of LeaveGroup that can name a static member (Kafka 2.4). */
export const LEAVE_BY_INSTANCE_ID = 3;

/** Removes a static member from outside, whichever protocol it uses. */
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
