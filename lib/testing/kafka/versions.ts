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
 * What a broker does with a request. A number is the version in which the request is read and its response is written.
 * Otherwise the handler is not called: `close` ends the connection, `silent` ignores the request but keeps the connection,
 * and `unsupported` responds with UNSUPPORTED_VERSION in version 0 of ApiVersions.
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

/** Old brokers do not check the version of these requests: they read any version as the newest that they know. */
const READ_IN_ANY_VERSION: Partial<Record<Generation, ReadonlySet<number>>> = {
  '0.8': keysOf(produce, fetch, listOffsets, metadata, offsetFetch, findCoordinator),
  '0.9': keysOf(produce, fetch, listOffsets, metadata, offsetFetch),
};

function keysOf(...apis: readonly { readonly key: number }[]): ReadonlySet<number> {
  return new Set(apis.map(({ key }) => key));
}

/**
 * By API key, the versions that a release supports of the requests that embedded brokers know. From 0.10.2 on, they are
 * what the release returns for ApiVersions. 0.8 and 0.9 do not know ApiVersions; for them, the list has the versions that
 * behave differently. Version 1 of OffsetFetch has the layout of version 0, but reads other offsets.
 */
export function versionsOf(generation: Generation): ReadonlyMap<number, VersionRange> {
  return VERSIONS.get(generation) ?? new Map<number, VersionRange>();
}

/**
 * What a release does with a request of this key and version:
 * - 0.8 closes the connection for an unknown key and for versions of OffsetCommit above 1. It reads any other request as
 *   the newest version that it knows, so most newer requests are unreadable, and some are misread. (It responds to
 *   Heartbeat with error -1. No client of its time sends that, so embedded brokers of 0.8 do not know it.)
 * - 0.9 does the same for five kinds of requests, and ignores all other requests that it does not know.
 * - Later releases close the connection, except for ApiVersions: their response says that the version is unsupported,
 *   without any versions, or from 3.9 on with the supported versions of ApiVersions.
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
 * What a release does with a request that cannot be read completely, or that is shorter than a header: 0.9 logs it and
 * keeps the connection, all others close it. All of them close the connection if the length is negative or exceeds
 * socket.request.max.bytes.
 */
export function onUnreadable(generation: Generation): 'close' | 'silent' {
  return generation === '0.9' ? 'silent' : 'close';
}

/**
 * First version of a request whose header has tagged fields, for readHeader(). Infinity for releases without such
 * versions: they read the tagged fields of a newer client as the beginning of the body.
 */
export function flexibleSinceOf(generation: Generation, apiKey: number): number {
  if (!isSince(generation, '3.9')) return Infinity;
  return HANDLERS_BY_KEY.get(apiKey)?.api.flexibleSince ?? Infinity;
}
