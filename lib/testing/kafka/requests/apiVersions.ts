/*
 * ApiVersions: versions 0 to 4, in each Kafka release up to `apiVersions.newest`; 0.8 and 0.9 do not know it.
 * Leaves out: features (3.9 has none to agree on, and those of 4 are not imitated) and quotas.
 */
import type { Api, ResponseOf } from '../protocol/Api';
import { INVALID_REQUEST, NONE, UNSUPPORTED_VERSION } from '../protocol/errorCodes';
import { type Generation, isSince } from '../protocol/Generation';
import { field, struct } from '../protocol/struct';
import { array, bool, int16, int32, int64, string } from '../protocol/types';
import { produce } from './produce';
import { requestHandler, type RequestContext } from './RequestHandler';

const request = struct({
  clientSoftwareName: field(string, { since: 3 }),
  clientSoftwareVersion: field(string, { since: 3 }),
});

const response = struct({
  errorCode: field(int16),
  apiKeys: field(array(struct({ apiKey: field(int16), minVersion: field(int16), maxVersion: field(int16) }))),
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
});

export const apiVersions = {
  key: 18,
  name: 'ApiVersions',
  flexibleSince: 3,
  newest: { '0.8': null, '0.9': null, '0.10.2': 0, '1.1': 1, '3.9': 4, '4': 4 },
  request,
  response,
} satisfies Api<unknown, never>;

type Response = ResponseOf<typeof apiVersions>;
type SupportedVersions = NonNullable<Response['apiKeys']>[number];

/** First version in which clients send their name. */
const FIRST_WITH_SOFTWARE = 3;
const SOFTWARE = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;

export const apiVersionsHandler = requestHandler(apiVersions, {
  respond({ clientSoftwareName, clientSoftwareVersion }, { header, versions }) {
    const isNamed = SOFTWARE.test(clientSoftwareName) && SOFTWARE.test(clientSoftwareVersion);
    if (header.version >= FIRST_WITH_SOFTWARE && !isNamed) return { errorCode: INVALID_REQUEST, apiKeys: [] };
    // The epoch says that this cluster could agree on features, but has none.
    return { errorCode: NONE, apiKeys: supportedVersions(versions), finalizedFeaturesEpoch: 0 };
  },

  fail: (_request, errorCode) => ({ errorCode, apiKeys: [] }),
});

/** The response to a version of ApiVersions that the broker does not support. It is sent in version 0. */
export function unsupportedApiVersions(
  generation: Generation,
  versions: RequestContext['versions'],
): Response {
  const own = supportedVersions(versions).filter(({ apiKey }) => apiKey === apiVersions.key);
  return { errorCode: UNSUPPORTED_VERSION, apiKeys: isSince(generation, '3.9') ? own : [] };
}

function supportedVersions(versions: RequestContext['versions']): readonly SupportedVersions[] {
  const supported = [...versions].sort(([a], [b]) => a - b);
  return supported.map(([apiKey, { min, max }]) => ({
    apiKey,
    // Kafka 4 lists the versions of Produce that it refuses, because librdkafka does not compress without them.
    minVersion: apiKey === produce.key ? 0 : min,
    maxVersion: max,
  }));
}
