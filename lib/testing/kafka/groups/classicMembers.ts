/*
 * This file handles "classic members": clients that use the classic protocol (JoinGroup, SyncGroup and so on) in a
 * group that uses the KIP-848 consumer protocol. Such a group has no leader, and its members do not wait for each
 * other. The coordinator sends a classic member its member epoch in place of a generation id. Each JoinGroup request
 * moves the member one step closer to its target assignment.
 */
import {
  ILLEGAL_GENERATION,
  INCONSISTENT_GROUP_PROTOCOL,
  MEMBER_ID_REQUIRED,
  NONE,
  REBALANCE_IN_PROGRESS,
  UNKNOWN_MEMBER_ID,
  UNKNOWN_SERVER_ERROR,
} from '../protocol/errorCodes';
import type { GroupCoordinator } from './GroupCoordinator';
import type { JoinRequest } from './classic/GroupMember';
import { type JoinResult, refusedJoin, refusedSync, type SyncResult } from './classic/memberResults';
import type { MemberIdentity } from './classic/Roster';
import { assignmentBytes, subscriptionIn } from './consumer/classicBytes';
import type { ConsumerGroup } from './consumer/ConsumerGroup';
import { ConsumerMember } from './consumer/ConsumerMember';
import { partitionsNamed } from './consumer/Partitions';
import { Refusal } from './consumer/Refusal';

interface GenerationRequest extends MemberIdentity {
  readonly generationId: number;
}

export function joinAsClassic(group: ConsumerGroup, body: JoinRequest, groups: GroupCoordinator): JoinResult {
  const refused = (errorCode: number, memberId = ''): JoinResult =>
    refusedJoin(groups.traits, memberId, errorCode);
  const id = body.memberId === '' ? groups.newConsumerId() : body.memberId;
  const ifFull = group.refusalIfFull(id);
  if (ifFull !== null) return refused(ifFull.errorCode);
  const [first, ...others] = body.protocols;
  if (first === undefined || !isSupported(group, body)) return refused(INCONSISTENT_GROUP_PROTOCOL);
  if (body.memberId === '' && body.mustKnowMemberId) return refused(MEMBER_ID_REQUIRED, id);
  const member = joiningMember(group, id, body);
  if (member instanceof Refusal) return refused(member.errorCode);
  const subscription = subscriptionIn(first.metadata);
  if (subscription === null) return refused(UNKNOWN_SERVER_ERROR);

  const replacesNewProtocol =
    body.groupInstanceId !== null && member.instanceId !== null && member.classic === null;
  if (member.id !== id) group.handOver(member, id);
  member.instanceId = body.groupInstanceId ?? member.instanceId;
  member.clientId = body.clientId ?? '';
  member.clientHost = body.clientHost;
  member.rebalanceTimeoutMs = body.rebalanceTimeoutMs;
  member.classic = { sessionTimeoutMs: body.sessionTimeoutMs, protocols: [first, ...others] };
  group.update(
    member,
    new Set(subscription.topics),
    partitionsNamed(subscription.ownedPartitions, group.knownTopics),
  );
  member.deadlines.join.stop();
  group.removeAfter(member, 'sync', member.rebalanceTimeoutMs);
  if (replacesNewProtocol && group.shouldBeClassic) groups.downgrade(group);
  return {
    errorCode: NONE,
    generationId: member.epoch,
    protocolType: group.protocolType,
    protocolName: first.name,
    leader: '',
    skipAssignment: false,
    memberId: id,
    members: [],
  };
}

/**
 * Returns true if the joining member has the group's protocol type and shares an assignment protocol with all classic
 * members. A shared protocol is needed in case the group is later converted back to a classic group.
 */
function isSupported({ protocolType, members }: ConsumerGroup, body: JoinRequest): boolean {
  const isCommon = (name: string): boolean =>
    members.every(({ classic }) => classic?.protocols.some((protocol) => protocol.name === name) ?? true);
  return body.protocolType === protocolType && body.protocols.some(({ name }) => isCommon(name));
}

/**
 * Finds or creates the member that a JoinGroup request is for. A dynamic member may join with any member id. A static
 * member that sends no member id replaces the existing member with the same instance id.
 */
function joiningMember(group: ConsumerGroup, id: string, body: JoinRequest): ConsumerMember | Refusal {
  if (body.groupInstanceId !== null && body.memberId !== '') return group.identify(body);
  return group.staticMember(body.groupInstanceId) ?? group.get(id) ?? new ConsumerMember(id);
}

export function syncAsClassic(
  group: ConsumerGroup,
  body: GenerationRequest & Pick<SyncResult, 'protocolType' | 'protocolName'>,
): SyncResult {
  const member = currentMember(group, body);
  if (member instanceof Refusal) return refusedSync(member.errorCode);
  const { protocolType, protocolName } = body;
  const isOtherType = protocolType !== null && protocolType !== group.protocolType;
  const isOtherName = protocolName !== null && protocolName !== member.classic?.protocols[0].name;
  if (isOtherType || isOtherName) return refusedSync(INCONSISTENT_GROUP_PROTOCOL);
  // If the member's epoch is behind the group epoch, tell the member to rejoin. Do not do so while the member has to
  // give up partitions. Its epoch is expected to be behind then, and it needs a successful SyncGroup response to learn
  // which partitions to give up.
  if (member.epoch < group.epoch && member.state !== 'revoking') return refusedSync(askToJoin(group, member));
  member.deadlines.sync.stop();
  group.keepAlive(member);
  return {
    errorCode: NONE,
    protocolType,
    protocolName,
    assignment: assignmentBytes(group, member, member.assigned),
  };
}

/** Handles a Heartbeat request from a classic member. Returns the error code for the response. */
export function heartbeatAsClassic(group: ConsumerGroup, body: GenerationRequest): number {
  const member = currentMember(group, body);
  if (member instanceof Refusal) return member.errorCode;
  group.keepAlive(member);
  const hasNextStep =
    member.epoch < group.epoch ||
    member.state === 'revoking' ||
    (member.state === 'waiting' && isTargetFree(group, member));
  return hasNextStep ? askToJoin(group, member) : NONE;
}

/**
 * Handles a LeaveGroup request, and returns an error code for each listed member. The request can remove members of
 * either protocol, and can identify a static member by its instance id alone.
 */
export function leaveAsClassic(group: ConsumerGroup, identities: readonly MemberIdentity[]): number[] {
  const found = identities.map((identity) => {
    const byInstanceId = identity.memberId === '' ? group.staticMember(identity.groupInstanceId) : undefined;
    return byInstanceId ?? group.identify(identity);
  });
  group.remove(found.filter((one) => one instanceof ConsumerMember));
  return found.map((one) => (one instanceof Refusal ? one.errorCode : NONE));
}

function currentMember(group: ConsumerGroup, body: GenerationRequest): ConsumerMember | Refusal {
  const member = group.identify(body);
  if (member instanceof Refusal) return member;
  if (member.classic === null) return new Refusal(UNKNOWN_MEMBER_ID);
  return body.generationId === member.epoch ? member : new Refusal(ILLEGAL_GENERATION);
}

function isTargetFree({ held }: ConsumerGroup, { target, assigned }: ConsumerMember): boolean {
  return [...target].every((key) => assigned.has(key) || !held.has(key));
}

/**
 * Returns REBALANCE_IN_PROGRESS, which tells the member to rejoin. Also starts the rebalance timeout within which the
 * member must rejoin, unless that timeout is already running.
 */
function askToJoin(group: ConsumerGroup, member: ConsumerMember): number {
  if (!member.deadlines.join.isRunning) group.removeAfter(member, 'join', member.rebalanceTimeoutMs);
  return REBALANCE_IN_PROGRESS;
}
