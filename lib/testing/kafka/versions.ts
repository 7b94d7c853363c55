import type { VersionRange } from '../../kafka/protocol/wire';
import type { RequestHeader } from './protocol/Api';
import { type Generation, GENERATIONS, isSince } from './protocol/Generation';
import { apiVersions } from './requests/apiVersions';
import { fetch } from './requests/fetch';
import { findCoordinator } from './requests/findCoordinator';
import { HANDLERS_BY_KEY } from './requests/handlers';
import { listOffsets } from './requests/listOffsets';
import { metadata } from './requests/metadata';
import { offsetFetch } from './requests/offsetFetch';
import { produce } from './requests/produce';

/**
 * How a broker treats a request. A number is the API version in which the broker parses the request and writes the
 * response. The other values mean that the request is not handled: `close` closes the connection, `silent` ignores the
 * request but keeps the connection, and `unsupported` sends a version 0 ApiVersions response with UNSUPPORTED_VERSION.
 */
export type Reading = number | 'close' | 'silent' | 'unsupported';

const VERSIONS = new Map(GENERATIONS.map((generation) => [generation, supportedBy(generation)]));

function supportedBy(generation: Generation): ReadonlyMap<number, VersionRange> {
  const supported = new Map<number, VersionRange>();
  for (const [key, { api }] of HANDLERS_BY_KEY) {
    const max = api.newest[generation];
    if (max !== null) supported.set(key, { min: api.oldest?.[generation] ?? 0, max });
  }
  return supported;
}

/**
 * The API keys whose version old brokers do not check. Such a broker parses any version of these requests as the newest
 * version that it knows.
 */
const READ_IN_ANY_VERSION: Partial<Record<Generation, ReadonlySet<number>>> = {
  '0.8': keysOf(produce, fetch, listOffsets, metadata, offsetFetch, findCoordinator),
  '0.9': keysOf(produce, fetch, listOffsets, metadata, offsetFetch),
};

function keysOf(...apis: readonly { readonly key: number }[]): ReadonlySet<number> {
  return new Set(apis.map(({ key }) => key));
}

/**
 * Returns the supported versions of each API for a Kafka release, keyed by API key.
 *
 * From Kafka 0.10.2 on, the ranges are those in the real release's ApiVersions response. Kafka 0.8 and 0.9 have no
 * ApiVersions request. For these two releases, a version counts as supported if a real broker treats it differently
 * from the other versions. For example, OffsetFetch versions 0 and 1 have the same layout, but both count: version 0
 * reads offsets from ZooKeeper, and version 1 reads them from Kafka.
 */
export function versionsOf(generation: Generation): ReadonlyMap<number, VersionRange> {
  return VERSIONS.get(generation) ?? new Map<number, VersionRange>();
}

/**
 * Returns how a Kafka release treats a request with this API key and version. For unsupported requests:
 * - Kafka 0.8 closes the connection for an unknown key and for OffsetCommit versions above 1. It parses any other
 *   request as the newest version that it knows, so most newer requests fail to parse and some are misread. (A real 0.8
 *   broker responds to Heartbeat with error -1. The embedded broker does not, because no client of that time sends
 *   Heartbeat.)
 * - Kafka 0.9 parses five request types as the newest version that it knows, and ignores all other unsupported
 *   requests.
 * - Later releases close the connection, except for an ApiVersions request, which gets UNSUPPORTED_VERSION. From 3.9
 *   on, that response lists the supported versions of ApiVersions. Before 3.9, its list is empty.
 */
export function readingOf(
  generation: Generation,
  { apiKey, version }: Pick<RequestHeader, 'apiKey' | 'version'>,
): Reading {
  const known = versionsOf(generation).get(apiKey);
  if (known === undefined) return onUnreadable(generation);
  if (version >= known.min && version <= known.max) return version;
  if (READ_IN_ANY_VERSION[generation]?.has(apiKey) === true) return known.max;
  return apiKey === apiVersions.key ? 'unsupported' : onUnreadable(generation);
}

/**
 * Returns how a Kafka release treats a request that cannot be parsed or is shorter than a header. Kafka 0.9 ignores the
 * request and keeps the connection open, and all other releases close the connection.
 *
 * This function does not cover a length prefix that is negative or exceeds socket.request.max.bytes. Every release
 * closes the connection in that case.
 */
export function onUnreadable(generation: Generation): 'close' | 'silent' {
  return generation === '0.9' ? 'silent' : 'close';
}

/**
 * Returns the first version of an API whose request header has tagged fields. The result is meant for readHeader(). It
 * is Infinity if the Kafka release predates tagged fields. If a newer client sends tagged fields to such a broker, the
 * broker misreads them as the start of the request body.
 */
export function flexibleSinceOf(generation: Generation, apiKey: number): number {
  if (!isSince(generation, '3.9')) return Infinity;
  return HANDLERS_BY_KEY.get(apiKey)?.api.flexibleSince ?? Infinity;
}
