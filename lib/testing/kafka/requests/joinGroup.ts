/*
 * Handles JoinGroup, versions 0 to 9. Kafka 0.8 does not have this API. Not implemented: group.max.size, the request's
 * `reason` field and quotas.
 */
import { JOIN_GROUP } from '../../../kafka/protocol/groupRequests';
import type { RandomNumbers } from '../../util/RandomNumbers';
import { joinAsClassic } from '../groups/classicMembers';
import type { Group } from '../groups/classic/Group';
import { GroupMember, type JoinRequest } from '../groups/classic/GroupMember';
import { joined, refusedJoin, refusedSync, type JoinResult } from '../groups/classic/memberResults';
import { electProtocol } from '../groups/classic/Roster';
import type { Api, RequestOf } from '../protocol/Api';
import {
  FENCED_INSTANCE_ID,
  INCONSISTENT_GROUP_PROTOCOL,
  INVALID_GROUP_ID,
  INVALID_SESSION_TIMEOUT,
  MEMBER_ID_REQUIRED,
  UNKNOWN_MEMBER_ID,
  UNKNOWN_SERVER_ERROR,
} from '../protocol/errorCodes';
import { requestHandler, type RequestContext } from './RequestHandler';

export const joinGroup = {
  ...JOIN_GROUP,
  oldest: { '4': 2 },
  newest: { '0.8': null, '0.9': 0, '0.10.2': 1, '1.1': 2, '3.9': 9, '4': 9 },
} satisfies Api<unknown, never>;

type Result = JoinResult | Promise<JoinResult | null>;

const FIRST_WITH_REBALANCE_TIMEOUT = 1;
const FIRST_WITH_REQUIRED_MEMBER_ID = 4;
const FIRST_WITH_SKIPPED_ASSIGNMENT = 9;

/** Handles JoinGroup. During a rebalance, the response is delayed until all members have joined. */
export const joinGroupHandler = requestHandler(joinGroup, {
  respond(body, context) {
    const { groups, cluster, brokerId } = context;
    const { groupId, memberId, sessionTimeoutMs } = body;
    const refusal = groupId === '' ? INVALID_GROUP_ID : groups.refusal(groupId, brokerId);
    if (refusal !== null) return refusedJoin(groups.traits, memberId, refusal);
    const isTooShort = sessionTimeoutMs < Number(cluster.property('group.min.session.timeout.ms'));
    const isTooLong = sessionTimeoutMs > Number(cluster.property('group.max.session.timeout.ms'));
    if (isTooShort || isTooLong) return refusedJoin(groups.traits, memberId, INVALID_SESSION_TIMEOUT);
    const found = groups.find(groupId);
    if (found?.type === 'consumer' && found.state !== 'Empty')
      return joinAsClassic(found, joinRequestOf(body, context), groups);
    const group = found?.type === 'classic' ? found : memberId === '' ? groups.create(groupId) : undefined;
    if (group === undefined) return refusedJoin(groups.traits, memberId, UNKNOWN_MEMBER_ID);
    const result = join(group, joinRequestOf(body, context));
    // Complete the join phase if this was the last member that the group was waiting for.
    group.checkJoin();
    return result;
  },

  fail: ({ memberId }, errorCode) => ({ errorCode, memberId }),
});

function joinRequestOf(
  body: RequestOf<typeof joinGroup>,
  { header, clientHost }: RequestContext,
): JoinRequest {
  const { version, clientId } = header;
  const hasRebalanceTimeout = version >= FIRST_WITH_REBALANCE_TIMEOUT;
  return {
    ...body,
    rebalanceTimeoutMs: hasRebalanceTimeout ? body.rebalanceTimeoutMs : body.sessionTimeoutMs,
    clientId,
    clientHost,
    mustKnowMemberId: version >= FIRST_WITH_REQUIRED_MEMBER_ID && body.groupInstanceId === null,
    canSkipAssignment: version >= FIRST_WITH_SKIPPED_ASSIGNMENT,
  };
}

function join(group: Group, body: JoinRequest): Result {
  const { memberId, groupInstanceId, protocols } = body;
  if (group.state === 'Empty' && !group.traits.checksFirstMember && protocols.length === 0) {
    return { ...refusedJoin(group.traits, '', UNKNOWN_SERVER_ERROR), generationId: -1 };
  }
  if (!isSupported(group, body)) return refusedJoin(group.traits, memberId, INCONSISTENT_GROUP_PROTOCOL);
  if (memberId === '') return joinAsNew(group, body);
  if (group.roster.isPending(memberId) && groupInstanceId === null) return add(group, memberId, body);
  const refusal = group.roster.refusal(body);
  const member = group.roster.get(memberId);
  if (refusal !== null || member === undefined) {
    return refusedJoin(group.traits, memberId, refusal ?? UNKNOWN_MEMBER_ID);
  }
  return rejoin(group, member, body);
}

/** Returns true if the joining member's protocol type and assignment protocols are compatible with the group. */
function isSupported({ state, traits, protocolType, roster }: Group, body: JoinRequest): boolean {
  if (state === 'Empty') {
    return !traits.checksFirstMember || (body.protocolType !== '' && body.protocols.length > 0);
  }
  return body.protocolType === protocolType && roster.supportsAny(body.protocols);
}

function joinAsNew(group: Group, body: JoinRequest): Result {
  const { clientId, groupInstanceId, mustKnowMemberId } = body;
  const id = newMemberId(groupInstanceId ?? String(clientId), group.random);
  if (groupInstanceId !== null) {
    const member = group.roster.get(group.roster.idOfStatic(groupInstanceId) ?? '');
    return member === undefined ? add(group, id, body) : restart(group, member, id, body);
  }
  if (!mustKnowMemberId) return add(group, id, body);
  group.roster.addPending(id, body.sessionTimeoutMs, () => group.checkJoin());
  return refusedJoin(group.traits, id, MEMBER_ID_REQUIRED);
}

/** Generates a member id as Kafka does: `name`, a hyphen and a random version 4 UUID. */
function newMemberId(name: string, random: RandomNumbers): string {
  const id = random.id();
  id.writeUInt8((id.readUInt8(6) & 0x0f) | 0x40, 6);
  id.writeUInt8((id.readUInt8(8) & 0x3f) | 0x80, 8);
  const parts = /^(.{8})(.{4})(.{4})(.{4})(.{12})$/.exec(id.toString('hex'))?.slice(1) ?? [];
  return [name, ...parts].join('-');
}

function add(group: Group, id: string, body: JoinRequest): Result {
  const member = new GroupMember(id, body);
  const result = member.awaitJoin();
  group.add(member);
  return result;
}

function rejoin(group: Group, member: GroupMember, body: JoinRequest): Result {
  const isSame = member.hasSameProtocols(body.protocols);
  const isLeader = member.id === group.roster.leader;
  // If a member rejoins with unchanged protocols, no rebalance starts, and the response repeats the current generation.
  // The leader of a stable group is a special case. Its JoinGroup always starts a rebalance, because rejoining is how
  // the leader asks for one, for example after the topics have changed.
  const isRepeated =
    group.state === 'CompletingRebalance' ? isSame : group.state === 'Stable' && isSame && !isLeader;
  if (isRepeated) return joined(group, member.id);
  member.update(body);
  const result = member.awaitJoin();
  group.rebalance();
  return result;
}

/**
 * Handles a static member that rejoins without its member id after a restart. The member gets a new id, and requests
 * with the old id are fenced.
 */
function restart(group: Group, member: GroupMember, id: string, body: JoinRequest): Result {
  const { roster } = group;
  const formerId = member.id;
  const formerLeader = roster.leader;
  member.respondToJoin(refusedJoin(group.traits, formerId, FENCED_INSTANCE_ID));
  member.respondToSync(refusedSync(FENCED_INSTANCE_ID));
  roster.rename(member, id);
  group.keepAlive(member);
  member.update(body);
  if (group.state === 'Stable' && electProtocol(roster.all) === group.protocolName) {
    group.store();
    const isLeader = id === roster.leader;
    if (body.canSkipAssignment) return { ...joined(group, id), skipAssignment: isLeader };
    // The restarted member must not compute a new assignment, even if it is the group leader. This JoinGroup version
    // has no `skipAssignment` field to say so. Instead, put the leader's member id from before the restart into the
    // response. A restarted leader has a new id, so it concludes that another member is the leader.
    return { ...joined(group, id), leader: formerLeader ?? '', members: [] };
  }
  const result = member.awaitJoin();
  group.rebalance();
  return result;
}
