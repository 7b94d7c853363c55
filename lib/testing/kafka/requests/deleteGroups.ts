/* Handles DeleteGroups, versions 0 to 2. The API exists since Kafka 1.1. Not implemented: authorization and quotas. */
import { DELETE_GROUPS } from '../../../kafka/protocol/deleteGroups';
import type { Api } from '../protocol/Api';
import { requestHandler } from './RequestHandler';

export const deleteGroups = {
  ...DELETE_GROUPS,
  newest: { '0.8': null, '0.9': null, '0.10.2': null, '1.1': 0, '3.9': 2, '4': 2 },
} satisfies Api<unknown, never>;

export const deleteGroupsHandler = requestHandler(deleteGroups, {
  respond: ({ groupsNames }, { brokerId, groups }) => ({
    results: groupsNames.map((groupId) => ({
      groupId,
      errorCode: groups.refusal(groupId, brokerId) ?? groups.delete(groupId),
    })),
  }),

  fail: ({ groupsNames }, errorCode) => ({ results: groupsNames.map((groupId) => ({ groupId, errorCode })) }),
});
