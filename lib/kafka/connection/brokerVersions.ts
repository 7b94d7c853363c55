import { ConnectorError } from '../../common/errors';
import type { ApiVersionsResponse } from '../protocol/apiVersions';
import { CONSUMER_GROUP_DESCRIBE_API_KEY } from '../protocol/consumerGroupDescribe';
import { DELETE_GROUPS_API_KEY } from '../protocol/deleteGroups';
import { errorName } from '../protocol/errorNames';
import { FETCH_API_KEY, type FetchVersion } from '../protocol/fetch';
import {
  HEARTBEAT_API_KEY,
  JOIN_GROUP_API_KEY,
  LEAVE_GROUP_API_KEY,
  SYNC_GROUP_API_KEY,
  type HeartbeatVersion,
  type JoinGroupVersion,
  type LeaveGroupVersion,
  type SyncGroupVersion,
} from '../protocol/groupRequests';
import { LIST_OFFSETS_API_KEY, type ListOffsetsVersion } from '../protocol/listOffsets';
import { METADATA_API_KEY, type MetadataVersion } from '../protocol/metadata';
import { OFFSET_COMMIT_API_KEY, type OffsetCommitVersion } from '../protocol/offsetCommit';
import { OFFSET_FETCH_API_KEY, type OffsetFetchVersion } from '../protocol/offsetFetch';
import { SASL_AUTHENTICATE_API_KEY, SASL_HANDSHAKE_API_KEY } from '../protocol/saslRequests';

/** A broker's address, and what is known about the broker. */
export interface BrokerEndpoint {
  readonly id?: number;
  readonly host: string;
  readonly port: number;
  /** Its other listeners with the same security protocol, since not every listener is reachable from everywhere. */
  readonly others?: readonly { readonly host: string; readonly port: number }[];
  /** JSON version of its registration in ZooKeeper. The inter-broker protocol is 0.8 for 1, 0.9 for 2, and 0.10 or later above. */
  readonly registrationVersion?: number;
  /** Set if it is known not to run Kafka 0.8: whether it runs 0.9. */
  readonly kafka09?: 'possible' | 'likely';
}

/** The version of each request to use with a broker. */
export interface BrokerVersions {
  readonly fetch: FetchVersion;
  /** For Fetch with the client's rack, which followers accept, too; null before Kafka 2.4. */
  readonly fetchNearest: FetchVersion | null;
  readonly listOffsets: ListOffsetsVersion;
  readonly metadata: MetadataVersion;
  /** This and the next are null if there is no common version; only members that store offsets in Kafka need them. */
  readonly offsetCommit: OffsetCommitVersion | null;
  readonly offsetFetch: OffsetFetchVersion | null;
  /** Null before Kafka 0.9; only members whose group the brokers coordinate need these. */
  readonly joinGroup: JoinGroupVersion | null;
  readonly syncGroup: SyncGroupVersion | null;
  readonly heartbeat: HeartbeatVersion | null;
  readonly leaveGroup: LeaveGroupVersion | null;
  /** Null before Kafka 1.1. */
  readonly deleteGroups: 0 | null;
  /** Null if the broker does not have the group protocol of KIP-848. */
  readonly consumerGroupDescribe: 0 | null;
}

/** The versions of the requests of a login. */
export interface SaslVersions {
  /** Null for Kafka 0.9, which has only Kerberos and expects its first token at once. */
  readonly handshake: 0 | 1 | null;
  /** Null before Kafka 1.0, where tokens are sent without a request header. */
  readonly authenticate: 0 | 1 | null;
}

/** `host:port`, with brackets around an IPv6 address. */
export function brokerAddress({ host, port }: BrokerEndpoint): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** A broker that a response names, with what is known about it. An unknown one may be as old as the oldest of the others. */
export function knownBroker(
  address: { readonly id: number; readonly host: string; readonly port: number },
  known: readonly BrokerEndpoint[],
): BrokerEndpoint {
  const registrationVersion = Math.min(...known.map((broker) => broker.registrationVersion ?? 1));
  return { registrationVersion, ...known.find(({ id }) => id === address.id), ...address };
}

/**
 * The versions for a broker that does not respond to ApiVersions. 0.8 responds to Fetch v1 and v2 in the format of v0, and
 * closes the connection on OffsetCommit v2.
 */
export function legacyVersions({ registrationVersion = 1 }: BrokerEndpoint): BrokerVersions {
  const is09 = registrationVersion >= 2;
  const membership = is09 ? 0 : null;
  return {
    fetch: is09 ? 1 : 0,
    fetchNearest: null,
    listOffsets: 0,
    metadata: 0,
    offsetCommit: is09 ? 2 : 1,
    offsetFetch: 1,
    joinGroup: membership,
    syncGroup: membership,
    heartbeat: membership,
    leaveGroup: membership,
    deleteGroups: null,
    consumerGroupDescribe: null,
  };
}

/** True if the registration shows that the broker supports ApiVersions (0.10.0 and later). */
export function supportsApiVersions({ registrationVersion = 1 }: BrokerEndpoint): boolean {
  return registrationVersion >= 3;
}

/** True if the registration says 0.8 or 0.9, which do not respond to ApiVersions. */
export function isLegacy({ registrationVersion }: BrokerEndpoint): boolean {
  return registrationVersion !== undefined && registrationVersion < 3;
}

/** The highest versions that both this client and the broker support. */
export function chooseVersions(endpoint: BrokerEndpoint, response: ApiVersionsResponse): BrokerVersions {
  const broker = brokerAddress(endpoint);
  if (response.errorCode !== 0) {
    throw new ConnectorError(
      'BROKER_ERROR',
      `broker ${broker} responded to ApiVersions v0 with ${errorName(response.errorCode)}`,
      { broker, brokerCode: response.errorCode },
    );
  }
  const rangeOf = (apiKey: number): ApiVersionsResponse['apis'][number] | undefined =>
    response.apis.find((api) => api.apiKey === apiKey);
  const best = <V extends number>(apiKey: number, ours: readonly V[]): V | null => {
    const range = rangeOf(apiKey);
    return ours.find((version) => range && version >= range.min && version <= range.max) ?? null;
  };
  const choose = <V extends number>(name: string, apiKey: number, ours: readonly V[]): V => {
    const chosen = best(apiKey, ours);
    if (chosen !== null) return chosen;
    const range = rangeOf(apiKey);
    const theirs = range ? `${range.min} to ${range.max}` : 'none';
    throw new ConnectorError(
      'BROKER_ERROR',
      `broker ${broker} and this client have no common version of ${name}: the broker supports ${theirs}, ` +
        `the client ${ours.join(', ')}. Kafka 0.8.1 to 4.4 are supported`,
      { broker },
    );
  };
  return {
    fetch: choose<FetchVersion>('Fetch', FETCH_API_KEY, [10, 4, 3, 2, 1, 0]),
    fetchNearest: best<FetchVersion>(FETCH_API_KEY, [11]),
    listOffsets: choose<ListOffsetsVersion>('ListOffsets', LIST_OFFSETS_API_KEY, [2, 1, 0]),
    metadata: choose<MetadataVersion>('Metadata', METADATA_API_KEY, [4, 1, 0]),
    offsetCommit: best<OffsetCommitVersion>(OFFSET_COMMIT_API_KEY, [2, 1]),
    offsetFetch: best<OffsetFetchVersion>(OFFSET_FETCH_API_KEY, [2, 1]),
    joinGroup: best<JoinGroupVersion>(JOIN_GROUP_API_KEY, [9, 5, 4, 2, 1, 0]),
    syncGroup: best<SyncGroupVersion>(SYNC_GROUP_API_KEY, [3, 1, 0]),
    heartbeat: best<HeartbeatVersion>(HEARTBEAT_API_KEY, [3, 1, 0]),
    leaveGroup: best<LeaveGroupVersion>(LEAVE_GROUP_API_KEY, [1, 0]),
    deleteGroups: best(DELETE_GROUPS_API_KEY, [0]),
    consumerGroupDescribe: best(CONSUMER_GROUP_DESCRIBE_API_KEY, [0]),
  };
}

/** How to send SASL tokens to a broker with these versions; null if it does not support SASL. */
export function saslVersions({ apis }: ApiVersionsResponse): SaslVersions | null {
  const handshake = apis.find(({ apiKey }) => apiKey === SASL_HANDSHAKE_API_KEY);
  if (handshake === undefined || handshake.min > 1) return null;
  const authenticate = apis.find(({ apiKey, min }) => apiKey === SASL_AUTHENTICATE_API_KEY && min <= 1);
  if (handshake.max >= 1 && authenticate)
    return { handshake: 1, authenticate: authenticate.max >= 1 ? 1 : 0 };
  return handshake.min === 0 ? { handshake: 0, authenticate: null } : null;
}
