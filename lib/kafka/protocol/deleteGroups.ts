import { field, struct } from './encoding/struct';
import { array, int16, int32, string } from './encoding/types';
import { UNKNOWN_SERVER_ERROR } from './errorNames';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

export const DELETE_GROUPS = {
  key: 42,
  name: 'DeleteGroups',
  flexibleSince: 2,
  clientVersions: { min: 0, max: 2 },
  request: struct({ groupsNames: field(array(string)) }),
  response: struct({
    throttleTimeMs: field(int32),
    results: field(array(struct({ groupId: field(string), errorCode: field(int16) }))),
  }),
} satisfies Api;

/** Deletes an empty group with its offsets (Kafka 1.1 and later). */
export function deleteGroupRequest(group: string): KafkaRequest<{ readonly errorCode: number }> {
  return declaredRequest(DELETE_GROUPS, { groupsNames: [group] }, ({ results }) => ({
    errorCode: results[0]?.errorCode ?? UNKNOWN_SERVER_ERROR,
  }));
}
