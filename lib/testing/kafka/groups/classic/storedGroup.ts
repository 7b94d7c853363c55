import type { Group } from './Group';
import type { GroupMember, MemberTraits } from './GroupMember';

/** The state of a group member that a real broker would persist in __consumer_offsets. */
export interface StoredMember extends MemberTraits {
  readonly id: string;
  readonly assignment: Buffer;
}

/**
 * The state of a group that a real broker would persist in __consumer_offsets. A new coordinator restores the group
 * from it.
 */
export interface StoredGroup {
  /** The time at which this state was stored, in milliseconds since 1970. */
  readonly timestamp: number;
  readonly generationId: number;
  readonly protocolType: string | null;
  readonly protocolName: string | null;
  /** The members, with the group leader first. */
  readonly members: readonly StoredMember[];
}

export function store(group: Group): StoredGroup {
  const { generationId, protocolType, protocolName, roster } = group;
  const isLeader = ({ id }: GroupMember): boolean => id === roster.leader;
  const members = [...roster.all].sort((a, b) => Number(isLeader(b)) - Number(isLeader(a)));
  return {
    timestamp: Date.now(),
    generationId,
    protocolType,
    protocolName,
    members: members.map((member) => storeMember(member, protocolName ?? '')),
  };
}

/** Returns the state to persist for a member. Only the protocol that the group has chosen is included. */
function storeMember(member: GroupMember, protocolName: string): StoredMember {
  return {
    id: member.id,
    groupInstanceId: member.groupInstanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    sessionTimeoutMs: member.sessionTimeoutMs,
    rebalanceTimeoutMs: member.rebalanceTimeoutMs,
    protocolType: member.protocolType,
    protocols: [{ name: protocolName, metadata: member.metadata(protocolName) }],
    assignment: member.assignment,
  };
}
