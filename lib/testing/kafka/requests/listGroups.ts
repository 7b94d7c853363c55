/* Handles ListGroups, versions 0 to 5. Kafka 0.8 does not have this API. Not implemented: share groups and quotas. */
import { LIST_GROUPS } from '../../../kafka/protocol/listGroups';
import type { Api } from '../protocol/Api';
import { NONE } from '../protocol/errorCodes';
import { requestHandler } from './RequestHandler';

export const listGroups = {
  ...LIST_GROUPS,
  newest: { '0.8': null, '0.9': 0, '0.10.2': 0, '1.1': 1, '3.9': 5, '4': 5 },
} satisfies Api<unknown, never>;

/** Lists the groups that the broker coordinates. */
export const listGroupsHandler = requestHandler(listGroups, {
  respond({ statesFilter, typesFilter }, { brokerId, groups }) {
    const states = new Set(statesFilter.map((state) => state.toLowerCase()));
    const types = new Set(typesFilter.map((type) => type.toLowerCase()));
    return {
      errorCode: NONE,
      groups: groups
        .groupsOf(brokerId)
        .filter(({ type }) => types.size === 0 || types.has(type))
        .filter(({ state }) => states.size === 0 || states.has(state.toLowerCase()))
        .map(({ id, protocolType, state, type }) => ({
          groupId: id,
          protocolType: protocolType ?? '',
          groupState: state,
          groupType: type,
        })),
    };
  },

  fail: (_request, errorCode) => ({ errorCode }),
});
