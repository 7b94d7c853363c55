/*
 * Handles LeaveGroup, versions 0 to 5. Kafka 0.8 does not have this API. Not implemented: the request's `reason` fields
 * and quotas.
 */
import { LEAVE_GROUP } from '../../../kafka/protocol/groupRequests';
import { leaveAsClassic } from '../groups/classicMembers';
import type { Group } from '../groups/classic/Group';
import type { MemberIdentity } from '../groups/classic/Roster';
import type { Api } from '../protocol/Api';
import { NONE, UNKNOWN_MEMBER_ID } from '../protocol/errorCodes';
import { requestHandler } from './RequestHandler';

export const leaveGroup = {
  ...LEAVE_GROUP,
  newest: { '0.8': null, '0.9': 0, '0.10.2': 0, '1.1': 1, '3.9': 5, '4': 5 },
} satisfies Api<unknown, never>;

const FIRST_WITH_SEVERAL_MEMBERS = 3;

export const leaveGroupHandler = requestHandler(leaveGroup, {
  respond({ groupId, memberId, members }, { header, brokerId, groups }) {
    const refusal = groups.refusalOfMembers(groupId, brokerId);
    if (refusal !== null) return { errorCode: refusal };
    const group = groups.find(groupId);
    const leave = (identities: readonly MemberIdentity[]): number[] =>
      group?.type === 'consumer'
        ? leaveAsClassic(group, identities)
        : identities.map((identity) => (group === undefined ? UNKNOWN_MEMBER_ID : remove(identity, group)));
    if (header.version < FIRST_WITH_SEVERAL_MEMBERS) {
      const [errorCode = NONE] = leave([{ memberId, groupInstanceId: null }]);
      return { errorCode };
    }
    const errorCodes = leave(members);
    return {
      errorCode: NONE,
      members: members.map((member, index) => ({
        memberId: member.memberId,
        groupInstanceId: member.groupInstanceId,
        errorCode: errorCodes[index] ?? NONE,
      })),
    };
  },

  fail: (_request, errorCode) => ({ errorCode }),
});

/**
 * Removes a member from a classic group, and returns the error code for that member. A static member can be identified
 * by its group.instance.id alone.
 */
function remove({ memberId, groupInstanceId }: MemberIdentity, group: Group): number {
  const { roster } = group;
  if (roster.isPending(memberId)) {
    roster.dropPending(memberId);
    group.checkJoin();
    return NONE;
  }
  const isByInstanceId = memberId === '' && groupInstanceId !== null;
  const id = isByInstanceId ? (roster.idOfStatic(groupInstanceId) ?? '') : memberId;
  const refusal = roster.refusal({ memberId: id, groupInstanceId });
  const member = roster.get(id);
  if (refusal !== null || member === undefined) return refusal ?? UNKNOWN_MEMBER_ID;
  group.remove(member);
  return NONE;
}
