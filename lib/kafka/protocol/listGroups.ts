import type { KafkaRequest } from './wire';

const LIST_GROUPS_API_KEY = 16;
const MIN_GROUP_BYTES = 4;

export interface ListedGroups {
  readonly errorCode: number;
  readonly groups: readonly { readonly group: string; readonly protocolType: string }[];
}

/** Asks a broker (0.9 or later) which groups it coordinates. */
export function listGroupsRequest(): KafkaRequest<ListedGroups> {
  return {
    apiKey: LIST_GROUPS_API_KEY,
    apiVersion: 0,
    name: 'ListGroups v0',
    write: () => undefined,
    read: (reader) => ({
      errorCode: reader.int16(),
      groups: reader.array(MIN_GROUP_BYTES, () => ({
        group: reader.string(),
        protocolType: reader.string(),
      })),
    }),
  };
}
