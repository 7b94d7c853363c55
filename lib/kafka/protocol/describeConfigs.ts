import { field, struct } from './encoding/struct';
import { array, bool, int16, int32, int8, nullableArray, nullableString, string } from './encoding/types';
import { UNKNOWN_SERVER_ERROR } from './errorNames';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

/** The type of resource that stands for a group. */
export const GROUP_RESOURCE = 32;

/** From version 1 on. Null keys ask for all settings. */
export const DESCRIBE_CONFIGS = {
  key: 32,
  name: 'DescribeConfigs',
  flexibleSince: 4,
  // Groups have settings since Kafka 4, so older versions are of no use.
  clientVersions: { min: 4, max: 4 },
  request: struct({
    resources: field(
      array(
        struct({
          resourceType: field(int8),
          resourceName: field(string),
          configurationKeys: field(nullableArray(string)),
        }),
      ),
    ),
    includeSynonyms: field(bool),
    includeDocumentation: field(bool, { since: 3 }),
  }),
  response: struct({
    throttleTimeMs: field(int32),
    results: field(
      array(
        struct({
          errorCode: field(int16),
          errorMessage: field(nullableString, { fallback: '' }),
          resourceType: field(int8),
          resourceName: field(string),
          configs: field(
            array(
              struct({
                name: field(string),
                value: field(nullableString),
                readOnly: field(bool),
                configSource: field(int8, { fallback: -1 }),
                isSensitive: field(bool),
                synonyms: field(
                  array(struct({ name: field(string), value: field(nullableString), source: field(int8) })),
                ),
                configType: field(int8, { since: 3 }),
                documentation: field(nullableString, { since: 3 }),
              }),
            ),
          ),
        }),
      ),
    ),
  }),
} satisfies Api;

export interface GroupConfigs {
  readonly errorCode: number;
  /** By name. Names that the broker does not know are missing. */
  readonly values: ReadonlyMap<string, string | null>;
}

/** Reads settings of a group, such as `consumer.session.timeout.ms`, from any broker (Kafka 4 and later). */
export function groupConfigsRequest(group: string, names: readonly string[]): KafkaRequest<GroupConfigs> {
  const resources = [{ resourceType: GROUP_RESOURCE, resourceName: group, configurationKeys: names }];
  return declaredRequest(DESCRIBE_CONFIGS, { resources }, ({ results: [result] }) => ({
    errorCode: result?.errorCode ?? UNKNOWN_SERVER_ERROR,
    values: new Map(result?.configs.map(({ name, value }) => [name, value])),
  }));
}
