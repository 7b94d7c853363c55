import { describeGroupRequest } from '../../kafka/protocol/describeGroups';
import type { JoinGroupResponse } from '../../kafka/protocol/groupRequests';
import type { GroupSession } from './GroupSession';

/** The member id of a static member is its `group.instance.id`, followed by this. */
const UUID_SUFFIX = /-[\da-f-]{36}$/;

/** What the leader knows about its group. */
export interface LedGroup extends Pick<JoinGroupResponse, 'members' | 'protocolName'> {
  /** Only for a static leader that has restarted: the assignments of all members, which stay as they are. */
  readonly inherited?: readonly Buffer[];
}

/**
 * Null if another member leads, or the brokers assign.
 *
 * A static leader that has restarted still leads, but has forgotten what it assigned. It asks the coordinator, because
 * partitions may have been added while it was away.
 */
export async function groupToLead(
  session: GroupSession,
  joined: JoinGroupResponse,
  limits: { readonly limitMs: number; readonly signal: AbortSignal },
): Promise<LedGroup | null> {
  const { leaderId, memberId, protocolName, skipAssignment } = joined;
  const { group, instanceId } = session.identity;
  if (leaderId === memberId && !skipAssignment) return joined;
  // Brokers before Kafka 3.2 name the id that the leader had before its restart.
  if (leaderId !== memberId && leaderId.replace(UUID_SUFFIX, '') !== instanceId) return null;

  const { response } = await session.request('DescribeGroups', () => describeGroupRequest(group), limits);
  // The next rebalance has begun, which SyncGroup will report.
  if (response.state !== 'Stable') return null;
  // The id only looked like that of this member.
  if (leaderId !== memberId && response.members.some((member) => member.memberId === leaderId)) return null;
  return {
    protocolName,
    members: response.members.map((member) => ({ ...member, instanceId: null })),
    inherited: response.members.map(({ assignment }) => assignment),
  };
}
