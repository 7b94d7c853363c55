/* Handles SyncGroup, versions 0 to 5. Kafka 0.8 does not have this API. Not implemented: quotas. */
import { SYNC_GROUP } from '../../../kafka/protocol/groupRequests';
import { syncAsClassic } from '../groups/classicMembers';
import type { Group } from '../groups/classic/Group';
import { refusedSync, synced, type SyncResult } from '../groups/classic/memberResults';
import type { Api, RequestOf } from '../protocol/Api';
import {
  ILLEGAL_GENERATION,
  INCONSISTENT_GROUP_PROTOCOL,
  REBALANCE_IN_PROGRESS,
  UNKNOWN_MEMBER_ID,
} from '../protocol/errorCodes';
import { requestHandler } from './RequestHandler';

export const syncGroup = {
  ...SYNC_GROUP,
  newest: { '0.8': null, '0.9': 0, '0.10.2': 0, '1.1': 1, '3.9': 5, '4': 5 },
} satisfies Api<unknown, never>;

type Request = RequestOf<typeof syncGroup>;

const FIRST_WITH_PROTOCOL = 5;

/** Handles SyncGroup. The responses to the other members are delayed until the group leader has sent the assignment. */
export const syncGroupHandler = requestHandler(syncGroup, {
  respond(body, { header, brokerId, groups }) {
    const lacksProtocol = body.protocolType === null || body.protocolName === null;
    if (header.version >= FIRST_WITH_PROTOCOL && lacksProtocol) {
      return refusedSync(INCONSISTENT_GROUP_PROTOCOL);
    }
    const refusal = groups.refusalOfMembers(body.groupId, brokerId);
    if (refusal !== null) return refusedSync(refusal);
    const group = groups.find(body.groupId);
    if (group?.type === 'consumer') return syncAsClassic(group, body);
    return group === undefined ? refusedSync(UNKNOWN_MEMBER_ID) : sync(group, body);
  },

  fail: (_request, errorCode) => ({ errorCode }),
});

function sync(group: Group, body: Request): SyncResult | Promise<SyncResult | null> {
  const refusal = group.roster.refusal(body) ?? refusalOf(body, group);
  const member = group.roster.get(body.memberId);
  if (refusal !== null || member === undefined) return refusedSync(refusal ?? UNKNOWN_MEMBER_ID);
  if (group.state === 'PreparingRebalance') return refusedSync(REBALANCE_IN_PROGRESS);
  group.synced(member);
  if (group.state === 'Stable') {
    group.keepAlive(member);
    return synced(group, member);
  }
  const result = member.awaitSync();
  if (member.id === group.roster.leader) group.stabilize(body.assignments);
  return result;
}

function refusalOf({ generationId, protocolType, protocolName }: Request, group: Group): number | null {
  if (generationId !== group.generationId) return ILLEGAL_GENERATION;
  if (protocolType !== null && protocolType !== group.protocolType) return INCONSISTENT_GROUP_PROTOCOL;
  if (protocolName !== null && protocolName !== group.protocolName) return INCONSISTENT_GROUP_PROTOCOL;
  return null;
}
