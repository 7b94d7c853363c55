import { field, struct } from './encoding/struct';
import { array, bool, int16, int32, int8, nullableArray, nullableString, string } from './encoding/types';
import { UNKNOWN_SERVER_ERROR } from './errorNames';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

/** The `resourceType` code for a consumer group. */
export const GROUP_RESOURCE = 32;
const BROKER_RESOURCE = 4;
/** The `configSource` code for a value that was configured for one specific group. */
const DYNAMIC_GROUP_CONFIG = 8;

/** The layout of DescribeConfigs in version 1 and later. Null in `configurationKeys` requests all settings. */
export const DESCRIBE_CONFIGS = {
  key: 32,
  name: 'DescribeConfigs',
  flexibleSince: 4,
  // Older versions are not needed. This client sends the request only for groups that use the protocol of KIP-848,
  // which requires Kafka 4.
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

export interface DescribedConfig {
  readonly errorCode: number;
  /** The value of the setting, or null if the broker does not know the setting. */
  readonly value: string | null;
  /** True if the value was configured for this group, and false if it comes from the broker's configuration. */
  readonly isOfGroup: boolean;
}

/** Reads one setting of a group (Kafka 4 and later), or one setting of the broker to which the request is sent. */
export function describeConfigRequest(
  of: { readonly group: string } | { readonly brokerId: number },
  name: string,
): KafkaRequest<DescribedConfig> {
  const resource =
    'group' in of
      ? { resourceType: GROUP_RESOURCE, resourceName: of.group }
      : { resourceType: BROKER_RESOURCE, resourceName: String(of.brokerId) };
  const resources = [{ ...resource, configurationKeys: [name] }];
  return declaredRequest(DESCRIBE_CONFIGS, { resources }, ({ results: [result] }) => {
    const config = result?.configs.find((one) => one.name === name);
    return {
      errorCode: result?.errorCode ?? UNKNOWN_SERVER_ERROR,
      value: config?.value ?? null,
      isOfGroup: config?.configSource === DYNAMIC_GROUP_CONFIG,
    };
  });
}
