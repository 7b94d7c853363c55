/*
 * ListGroups: versions 0 to 5, in each Kafka release up to `listGroups.newest`; 0.8 does not know it.
 * Leaves out: groups of the types "consumer" (KIP-848) and "share", and quotas.
 */
import type { Api } from '../protocol/Api';
import { NONE } from '../protocol/errorCodes';
import { field, struct } from '../protocol/struct';
import { array, int16, int32, string } from '../protocol/types';
import { requestHandler } from './RequestHandler';

const request = struct({
  statesFilter: field(array(string), { since: 4 }),
  typesFilter: field(array(string), { since: 5 }),
});

const response = struct({
  throttleTimeMs: field(int32, { since: 1 }),
  errorCode: field(int16),
  groups: field(
    array(
      struct({
        groupId: field(string),
        protocolType: field(string),
        groupState: field(string, { since: 4 }),
        groupType: field(string, { since: 5 }),
      }),
    ),
  ),
});

export const listGroups = {
  key: 16,
  name: 'ListGroups',
  flexibleSince: 3,
  newest: { '0.8': null, '0.9': 0, '0.10.2': 0, '1.1': 1, '3.9': 5, '4': 5 },
  request,
  response,
} satisfies Api<unknown, never>;

const GROUP_TYPE = 'classic';

/** Lists the groups that the broker coordinates. */
export const listGroupsHandler = requestHandler(listGroups, {
  respond({ statesFilter, typesFilter }, { brokerId, groups }) {
    const states = new Set(statesFilter.map((state) => state.toLowerCase()));
    const isWantedType =
      typesFilter.length === 0 || typesFilter.some((type) => type.toLowerCase() === GROUP_TYPE);
    return {
      errorCode: NONE,
      groups: (isWantedType ? groups.groupsOf(brokerId) : [])
        .filter(({ state }) => states.size === 0 || states.has(state.toLowerCase()))
        .map(({ id, protocolType, state }) => ({
          groupId: id,
          protocolType: protocolType ?? '',
          groupState: state,
          groupType: GROUP_TYPE,
        })),
    };
  },

  fail: (_request, errorCode) => ({ errorCode }),
});
