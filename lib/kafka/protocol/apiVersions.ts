import { field, struct } from './encoding/struct';
import { array, bool, int16, int32, int64, string } from './encoding/types';
import { type Api, declaredRequest, type KafkaRequest, type ResponseOf } from './wire';

export const API_VERSIONS = {
  key: 18,
  name: 'ApiVersions',
  flexibleSince: 3,
  // Only version 0 is used, because it is the only version that every broker since 0.10.0 understands.
  clientVersions: { min: 0, max: 0 },
  request: struct({
    clientSoftwareName: field(string, { since: 3 }),
    clientSoftwareVersion: field(string, { since: 3 }),
  }),
  response: struct({
    errorCode: field(int16),
    apiKeys: field(
      array(struct({ apiKey: field(int16), minVersion: field(int16), maxVersion: field(int16) })),
    ),
    throttleTimeMs: field(int32, { since: 1 }),
    supportedFeatures: field(
      array(struct({ name: field(string), minVersion: field(int16), maxVersion: field(int16) })),
      { since: 3, tag: 0 },
    ),
    finalizedFeaturesEpoch: field(int64, { since: 3, tag: 1, fallback: -1 }),
    finalizedFeatures: field(
      array(struct({ name: field(string), maxVersionLevel: field(int16), minVersionLevel: field(int16) })),
      { since: 3, tag: 2 },
    ),
    zkMigrationReady: field(bool, { since: 3, tag: 3 }),
  }),
} satisfies Api;

export type ApiVersionsResponse = ResponseOf<typeof API_VERSIONS>;

/**
 * Asks a broker which request versions it supports. Brokers older than 0.10.0 close the connection (0.8) or never
 * respond (0.9).
 */
export function apiVersionsRequest(): KafkaRequest<ApiVersionsResponse> {
  return declaredRequest(API_VERSIONS, {}, (response) => response);
}
