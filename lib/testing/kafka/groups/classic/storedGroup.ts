import type { Group } from './Group';
import type { GroupMember, MemberTraits } from './GroupMember';

/** What the offsets topic keeps of a member. */
export interface StoredMember extends MemberTraits {
  readonly id: string;
  readonly assignment: Buffer;
}

/** What the offsets topic keeps of a group for the next broker that coordinates it. */
export interface StoredGroup {
  /** When it was stored, in milliseconds since 1970. */
  readonly timestamp: number;
  readonly generationId: number;
  readonly protocolType: string | null;
  readonly protocolName: string | null;
  /** The leader comes first. */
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

/** Of the member's protocols, only the one that the group has chosen is kept. */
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
