import { field, struct } from './encoding/struct';
import { array, int16, int32, string } from './encoding/types';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

export const LIST_GROUPS = {
  key: 16,
  name: 'ListGroups',
  flexibleSince: 3,
  // Later versions are not needed, because they only add filters and the fields to filter by.
  clientVersions: { min: 0, max: 3 },
  request: struct({
    statesFilter: field(array(string), { since: 4 }),
    typesFilter: field(array(string), { since: 5 }),
  }),
  response: struct({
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
  }),
} satisfies Api;

export interface ListedGroups {
  readonly errorCode: number;
  readonly groups: readonly { readonly group: string; readonly protocolType: string }[];
}

/** Asks a broker (0.9 or later) which groups it coordinates. */
export function listGroupsRequest(): KafkaRequest<ListedGroups> {
  return declaredRequest(LIST_GROUPS, {}, ({ errorCode, groups }) => ({
    errorCode,
    groups: groups.map(({ groupId, protocolType }) => ({ group: groupId, protocolType })),
  }));
}
