/*
 * Handles ApiVersions, versions 0 to 4. Kafka 0.8 and 0.9 do not have this API. Not implemented: quotas and feature
 * flags (3.9 has no features, and those of Kafka 4 are not imitated).
 */
import { API_VERSIONS } from '../../../kafka/protocol/apiVersions';
import type { Api, ResponseOf } from '../protocol/Api';
import { INVALID_REQUEST, NONE, UNSUPPORTED_VERSION } from '../protocol/errorCodes';
import { type Generation, isSince } from '../protocol/Generation';
import { produce } from './produce';
import { requestHandler, type RequestContext } from './RequestHandler';

export const apiVersions = {
  ...API_VERSIONS,
  newest: { '0.8': null, '0.9': null, '0.10.2': 0, '1.1': 1, '3.9': 4, '4': 4 },
} satisfies Api<unknown, never>;

type Response = ResponseOf<typeof apiVersions>;
type SupportedVersions = NonNullable<Response['apiKeys']>[number];

/** The first ApiVersions version in which clients send their software name and version. */
const FIRST_WITH_SOFTWARE = 3;
const SOFTWARE = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;

/**
 * The request that a controller sends to brokers in ZooKeeper mode. Embedded brokers do not handle it, but they list it
 * as real ones do, because clients tell ZooKeeper mode from KRaft by it.
 */
const LEADER_AND_ISR: Pick<Api<unknown, never>, 'key' | 'newest'> = {
  key: 4,
  newest: { '0.8': 0, '0.9': 0, '0.10.2': 0, '1.1': 1, '3.9': 7, '4': null },
};

export const apiVersionsHandler = requestHandler(apiVersions, {
  respond({ clientSoftwareName, clientSoftwareVersion }, { header, generation, versions }) {
    const isNamed = SOFTWARE.test(clientSoftwareName) && SOFTWARE.test(clientSoftwareVersion);
    if (header.version >= FIRST_WITH_SOFTWARE && !isNamed) return { errorCode: INVALID_REQUEST, apiKeys: [] };
    // A features epoch of 0 with no features means that the cluster supports feature flags but has none.
    return { errorCode: NONE, apiKeys: listedVersions(generation, versions), finalizedFeaturesEpoch: 0 };
  },

  fail: (_request, errorCode) => ({ errorCode, apiKeys: [] }),
});

/**
 * Returns the response to an ApiVersions request whose version the broker does not support. The caller must encode it
 * as version 0.
 */
export function unsupportedApiVersions(
  generation: Generation,
  versions: RequestContext['versions'],
): Response {
  const own = listedVersions(generation, versions).filter(({ apiKey }) => apiKey === apiVersions.key);
  return { errorCode: UNSUPPORTED_VERSION, apiKeys: isSince(generation, '3.9') ? own : [] };
}

function listedVersions(
  generation: Generation,
  versions: RequestContext['versions'],
): readonly SupportedVersions[] {
  const listed = [...versions];
  const newest = LEADER_AND_ISR.newest[generation];
  if (newest !== null) listed.push([LEADER_AND_ISR.key, { min: 0, max: newest }]);
  listed.sort(([a], [b]) => a - b);
  return listed.map(([apiKey, { min, max }]) => ({
    apiKey,
    // Kafka 4 rejects the oldest Produce versions, but still lists them in its ApiVersions response. The reason is that
    // librdkafka disables compression unless Produce version 0 is listed.
    minVersion: apiKey === produce.key ? 0 : min,
    maxVersion: max,
  }));
}
