import { ConnectorError } from '../../common/errors';
import type { ApiVersionsResponse } from '../protocol/apiVersions';
import { DESCRIBE_GROUPS } from '../protocol/describeGroups';
import { NONE } from '../protocol/errorCodes';
import { errorName } from '../protocol/errorNames';
import { FETCH } from '../protocol/fetch';
import { FIND_COORDINATOR } from '../protocol/findCoordinator';
import { HEARTBEAT, JOIN_GROUP, LEAVE_GROUP, SYNC_GROUP } from '../protocol/groupRequests';
import { LIST_GROUPS } from '../protocol/listGroups';
import { LIST_OFFSETS } from '../protocol/listOffsets';
import { METADATA } from '../protocol/metadata';
import { OFFSET_COMMIT } from '../protocol/offsetCommit';
import { OFFSET_FETCH } from '../protocol/offsetFetch';
import type { Api, KafkaRequest, VersionRange } from '../protocol/wire';

/** A broker's address, and what is known about the broker. */
export interface BrokerEndpoint {
  readonly id?: number;
  readonly host: string;
  readonly port: number;
  /**
   * The broker's other listeners with the same security protocol. They are alternatives to `host` and `port`, because
   * not every listener is reachable from every network.
   */
  readonly others?: readonly { readonly host: string; readonly port: number }[];
  /**
   * The `version` field of the broker's registration in ZooKeeper. It shows the inter-broker protocol: 1 means Kafka
   * 0.8, 2 means 0.9, and 3 or higher means 0.10 or later.
   */
  readonly registrationVersion?: number;
  /**
   * How probable it is that the broker runs Kafka 0.9. Set only if 0.8 is ruled out, either by the broker's
   * `registrationVersion` or because the client does not use ZooKeeper and so needs 0.9 or later.
   */
  readonly kafka09?: 'possible' | 'likely';
}

/** Returns `host:port`, with brackets around an IPv6 address. */
export function brokerAddress({ host, port }: BrokerEndpoint): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/**
 * Turns a broker address from a Kafka response into a `BrokerEndpoint`. The function looks up the broker's id in
 * `known`, and adds the details that it finds there. If the id is not in `known`, it assumes that the broker runs the
 * same Kafka release as the oldest broker in `known`.
 */
export function knownBroker(
  address: { readonly id: number; readonly host: string; readonly port: number },
  known: readonly BrokerEndpoint[],
): BrokerEndpoint {
  const registrationVersion = Math.min(...known.map((broker) => broker.registrationVersion ?? 1));
  return { registrationVersion, ...known.find(({ id }) => id === address.id), ...address };
}

/**
 * Returns true if the broker's registration in ZooKeeper shows that it supports ApiVersions (Kafka 0.10.0 and later).
 */
export function supportsApiVersions({ registrationVersion = 1 }: BrokerEndpoint): boolean {
  return registrationVersion >= 3;
}

/**
 * Returns true if the broker's registration in ZooKeeper shows Kafka 0.8 or 0.9, which do not respond to ApiVersions.
 */
export function isLegacy({ registrationVersion }: BrokerEndpoint): boolean {
  return registrationVersion !== undefined && registrationVersion < 3;
}

type Wanted = Pick<KafkaRequest<unknown>, 'api' | 'minVersion' | 'maxVersion'>;

/**
 * The highest version of each request that Kafka 0.8 and 0.9 support. These releases cannot report their versions
 * themselves. Null means that the release lacks the request. Higher versions must not be sent. For example, 0.8
 * responds to Fetch v1 in the format of v0, and closes the connection on OffsetCommit v2.
 */
const LEGACY_VERSIONS: readonly (readonly [api: Api, in08: number | null, in09: number])[] = [
  [FETCH, 0, 1],
  [LIST_OFFSETS, 0, 0],
  [METADATA, 0, 0],
  [OFFSET_COMMIT, 1, 2],
  [OFFSET_FETCH, 1, 1],
  [FIND_COORDINATOR, 0, 0],
  [JOIN_GROUP, null, 0],
  [HEARTBEAT, null, 0],
  [LEAVE_GROUP, null, 0],
  [SYNC_GROUP, null, 0],
  [DESCRIBE_GROUPS, null, 0],
  [LIST_GROUPS, null, 0],
];

const LEADER_AND_ISR_API_KEY = 4;
/** The API key of the Vote request, with which KRaft controllers elect their leader. Brokers do not support it. */
const VOTE_API_KEY = 52;

/** The versions of requests that a broker supports. */
export class BrokerVersions {
  /** The Kafka release of a broker that does not respond to ApiVersions. Null for all newer brokers. */
  readonly legacy: '0.8' | '0.9' | null;
  /** The broker's `host:port`, for use in error messages. */
  readonly #broker: string;
  /** The range of versions that the broker supports for each API key. */
  readonly #ranges: ReadonlyMap<number, VersionRange>;

  private constructor(
    endpoint: BrokerEndpoint,
    legacy: BrokerVersions['legacy'],
    ranges: readonly (readonly [number, VersionRange])[],
  ) {
    this.legacy = legacy;
    this.#broker = brokerAddress(endpoint);
    this.#ranges = new Map(ranges);
  }

  /** Returns the versions of Kafka 0.8 or 0.9, for a broker that does not respond to ApiVersions. */
  static assumed(endpoint: BrokerEndpoint): BrokerVersions {
    const is09 = (endpoint.registrationVersion ?? 1) >= 2;
    const ranges = LEGACY_VERSIONS.flatMap(([{ key }, in08, in09]) => {
      const max = is09 ? in09 : in08;
      return max === null ? [] : [[key, { min: 0, max }] as const];
    });
    return new BrokerVersions(endpoint, is09 ? '0.9' : '0.8', ranges);
  }

  /**
   * Returns the versions that a broker has listed in its ApiVersions response.
   *
   * @throws ConnectorError BROKER_ERROR if the response has an error, or the broker lacks a request that consumers need
   */
  static reported(endpoint: BrokerEndpoint, { errorCode, apiKeys }: ApiVersionsResponse): BrokerVersions {
    if (errorCode !== NONE) {
      const broker = brokerAddress(endpoint);
      const text = `broker ${broker} responded to ApiVersions v0 with ${errorName(errorCode)}`;
      throw new ConnectorError('BROKER_ERROR', text, { broker, brokerCode: errorCode });
    }
    const ranges = apiKeys.map(
      ({ apiKey, minVersion: min, maxVersion: max }) => [apiKey, { min, max }] as const,
    );
    const versions = new BrokerVersions(endpoint, null, ranges);
    if (versions.#ranges.has(VOTE_API_KEY) && !versions.#ranges.has(LIST_OFFSETS.key)) {
      const broker = brokerAddress(endpoint);
      const text =
        `${broker} is the port of a KRaft controller, which does not serve consumers. Give bootstrap.servers the address of a ` +
        "broker's listener, whose port is usually 9092";
      throw new ConnectorError('BROKER_ERROR', text, { broker });
    }
    for (const api of [FETCH, LIST_OFFSETS, METADATA]) versions.choose({ api });
    return versions;
  }

  /** True if the broker runs in KRaft mode. Only brokers in ZooKeeper mode support the LeaderAndIsr request. */
  get isKraft(): boolean {
    return this.legacy === null && !this.#ranges.has(LEADER_AND_ISR_API_KEY);
  }

  /**
   * Returns the highest version of a request that both the broker and this client support, or null if there is none.
   */
  of(api: Api): number | null {
    return this.#highest(api, api.clientVersions);
  }

  /**
   * Returns the version in which to send a request: the highest that the request, the client and the broker allow.
   *
   * @throws ConnectorError BROKER_ERROR if there is no such version
   */
  choose({ api, minVersion = 0, maxVersion = Infinity }: Wanted): number {
    const { min, max } = api.clientVersions;
    const ours = { min: Math.max(min, minVersion), max: Math.min(max, maxVersion) };
    const version = this.#highest(api, ours);
    if (version !== null) return version;
    const theirs = this.#ranges.get(api.key);
    throw new ConnectorError(
      'BROKER_ERROR',
      `broker ${this.#broker} and this client have no common version of ${api.name}: the broker supports ` +
        `${theirs ? `${theirs.min} to ${theirs.max}` : 'none'}, the client ${ours.min} to ${ours.max}. Kafka 0.8.1 to 4.4 are supported`,
      { broker: this.#broker },
    );
  }

  #highest({ key }: Api, ours: VersionRange): number | null {
    const theirs = this.#ranges.get(key);
    if (theirs === undefined) return null;
    const version = Math.min(ours.max, theirs.max);
    return version >= Math.max(ours.min, theirs.min) ? version : null;
  }
}
