/* Handles Heartbeat, versions 0 to 4. Embedded Kafka 0.8 brokers do not support this API. Not implemented: quotas. */
import { HEARTBEAT } from '../../../kafka/protocol/groupRequests';
import { heartbeatAsClassic } from '../groups/classicMembers';
import type { Group } from '../groups/classic/Group';
import type { Api, RequestOf } from '../protocol/Api';
import { ILLEGAL_GENERATION, NONE, REBALANCE_IN_PROGRESS, UNKNOWN_MEMBER_ID } from '../protocol/errorCodes';
import { requestHandler } from './RequestHandler';

export const heartbeat = {
  ...HEARTBEAT,
  newest: { '0.8': null, '0.9': 0, '0.10.2': 0, '1.1': 1, '3.9': 4, '4': 4 },
} satisfies Api<unknown, never>;

export const heartbeatHandler = requestHandler(heartbeat, {
  respond(body, { brokerId, groups }) {
    const refusal = groups.refusalOfMembers(body.groupId, brokerId);
    if (refusal !== null) return { errorCode: refusal };
    const group = groups.find(body.groupId);
    if (group?.type === 'consumer') return { errorCode: heartbeatAsClassic(group, body) };
    return { errorCode: group === undefined ? UNKNOWN_MEMBER_ID : errorCodeOf(body, group) };
  },

  fail: (_request, errorCode) => ({ errorCode }),
});

function errorCodeOf(body: RequestOf<typeof heartbeat>, group: Group): number {
  const { state, traits, roster } = group;
  if (traits.hidesUnknownMembers && state !== 'Stable') return REBALANCE_IN_PROGRESS;
  const refusal = roster.refusal(body);
  const member = roster.get(body.memberId);
  if (refusal !== null || member === undefined) return refusal ?? UNKNOWN_MEMBER_ID;
  if (state === 'CompletingRebalance' && !traits.awaitsSync) return REBALANCE_IN_PROGRESS;
  if (body.generationId !== group.generationId) return ILLEGAL_GENERATION;
  group.keepAlive(member);
  return state === 'PreparingRebalance' ? REBALANCE_IN_PROGRESS : NONE;
}
