import { NONE } from '../../protocol/errorCodes';
import type { Group } from './Group';
import { type GroupMember, NO_BYTES } from './GroupMember';
import type { GroupTraits } from './GroupTraits';

/** The response to JoinGroup. */
export interface JoinResult {
  readonly errorCode: number;
  readonly generationId: number;
  readonly protocolType: string | null;
  readonly protocolName: string | null;
  readonly leader: string;
  readonly skipAssignment: boolean;
  readonly memberId: string;
  /** The members of the group with their subscriptions. Only the group leader receives them; for others it is empty. */
  readonly members: readonly {
    readonly memberId: string;
    readonly groupInstanceId: string | null;
    readonly metadata: Buffer;
  }[];
}

/** The response to SyncGroup. */
export interface SyncResult {
  readonly errorCode: number;
  readonly protocolType: string | null;
  readonly protocolName: string | null;
  readonly assignment: Buffer;
}

export function refusedJoin(traits: GroupTraits, memberId: string, errorCode: number): JoinResult {
  return {
    errorCode,
    generationId: traits.refusedGeneration,
    protocolType: null,
    protocolName: null,
    leader: '',
    skipAssignment: false,
    memberId,
    members: [],
  };
}

/** Builds a successful JoinGroup response for the current generation. Only the leader receives the list of members. */
export function joined(group: Group, memberId: string): JoinResult {
  const { generationId, protocolType, protocolName, roster } = group;
  const members = memberId === roster.leader ? roster.all : [];
  return {
    errorCode: NONE,
    generationId,
    protocolType,
    protocolName,
    leader: roster.leader ?? '',
    skipAssignment: false,
    memberId,
    members: members.map((member) => ({
      memberId: member.id,
      groupInstanceId: member.groupInstanceId,
      metadata: member.metadata(protocolName ?? ''),
    })),
  };
}

export function refusedSync(errorCode: number): SyncResult {
  return { errorCode, protocolType: null, protocolName: null, assignment: NO_BYTES };
}

/** Builds a successful SyncGroup response with the member's assignment. */
export function synced({ protocolType, protocolName }: Group, { assignment }: GroupMember): SyncResult {
  return { errorCode: NONE, protocolType, protocolName, assignment };
}
