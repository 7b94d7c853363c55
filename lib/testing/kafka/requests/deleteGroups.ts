/*
 * DeleteGroups: versions 0 to 2, in each Kafka release up to `deleteGroups.newest`; it came with 1.1.
 * Leaves out: authorization and quotas.
 */
import type { Api } from '../protocol/Api';
import { field, struct } from '../protocol/struct';
import { array, int16, int32, string } from '../protocol/types';
import { requestHandler } from './RequestHandler';

const request = struct({ groupsNames: field(array(string)) });

const response = struct({
  throttleTimeMs: field(int32),
  results: field(array(struct({ groupId: field(string), errorCode: field(int16) }))),
});

export const deleteGroups = {
  key: 42,
  name: 'DeleteGroups',
  flexibleSince: 2,
  newest: { '0.8': null, '0.9': null, '0.10.2': null, '1.1': 0, '3.9': 2, '4': 2 },
  request,
  response,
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
