import { ConnectorError } from '../../common/errors';
import { HostAddresses } from '../../common/HostAddresses';
import type { SocketFactory } from '../../common/socketFactory';
import { PLAINTEXT, type BrokerSecurity } from '../../security/connectionSecurity';
import { apiVersionsRequest, type ApiVersionsResponse } from '../protocol/apiVersions';
import { heartbeatRequest } from '../protocol/groupRequests';
import { listOffsetsRequest } from '../protocol/listOffsets';
import { SASL_HANDSHAKE } from '../protocol/saslRequests';
import type { KafkaRequest } from '../protocol/wire';
import { BrokerRequests, type RequestOptions } from './BrokerRequests';
import { openBrokerSocket } from './brokerSocket';
import {
  brokerAddress,
  BrokerVersions,
  isLegacy,
  supportsApiVersions,
  type BrokerEndpoint,
} from './brokerVersions';
import type { BrokerVersionsMemory } from './BrokerVersionsMemory';
import { ExpiringLogin } from './ExpiringLogin';
import { logIn } from './logIn';
import { throughAnyAddress, type Route } from './throughAnyAddress';

export type { BrokerEndpoint, BrokerVersions } from './brokerVersions';

export interface BrokerConnectionOptions {
  readonly clientId: string;
  /** Timeout of each wait in `connect`, and the default timeout of a request. */
  readonly timeoutMs: number;
  /** The connection closes after this long without a request. Default: never. */
  readonly maxIdleMs?: number | undefined;
  /** Longer responses are rejected. */
  readonly maxFrameBytes: number;
  /** Default: plaintext without authentication. */
  readonly security?: BrokerSecurity;
  readonly socketFactory?: SocketFactory | undefined;
  /** Aborts `connect`. Has no effect once connected. */
  readonly signal?: AbortSignal;
  /** Remembers which brokers do not respond to ApiVersions. */
  readonly memory?: BrokerVersionsMemory;
  /** Shared by all connections of a client. */
  readonly addresses?: HostAddresses;
}

type AttemptOptions = BrokerConnectionOptions & Route;

/** On ApiVersions, 0.8 closes the connection and 0.9 never responds. */
const VERSIONS_TIMEOUT_MS = 2000;

/**
 * One authenticated connection to one broker, with the request versions to use. The first error closes it. It never
 * retries; the owner opens a new connection.
 */
export class BrokerConnection {
  readonly broker: BrokerEndpoint;
  /** The request versions to use with this broker. */
  readonly versions: BrokerVersions;
  readonly #requests: BrokerRequests;
  /** Set if the broker limits the lifetime of the login. */
  #login: ExpiringLogin | null = null;

  private constructor(broker: BrokerEndpoint, versions: BrokerVersions, requests: BrokerRequests) {
    this.broker = broker;
    this.versions = versions;
    this.#requests = requests;
    requests.versions = versions;
  }

  /**
   * Connects, negotiates versions, and authenticates. If the host has several addresses, only the first one that responds
   * gets a login, because brokers limit the rate of logins, and directories lock an account after a few wrong ones.
   */
  static async connect(broker: BrokerEndpoint, given: BrokerConnectionOptions): Promise<BrokerConnection> {
    const options = { addresses: new HostAddresses(), ...given };
    const connection = await throughAnyAddress(broker, options, (route) =>
      BrokerConnection.#negotiate(broker, { ...options, ...route }),
    );
    try {
      if (connection.versions.legacy === null) await connection.#logInIfRequired(options);
      return connection;
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  /**
   * Connects to one address and negotiates versions. If the broker does not respond to ApiVersions, this connects again and
   * assumes 0.8 or 0.9. If its registration shows that it is newer, the missing response is an error instead: with the
   * old versions, the broker would have to convert every message, and messages would lose their timestamps.
   */
  static async #negotiate(broker: BrokerEndpoint, options: AttemptOptions): Promise<BrokerConnection> {
    const { memory, signal, timeoutMs, security = PLAINTEXT } = options;
    const isKerberos = security.sasl?.mechanism === 'GSSAPI';
    // Brokers that do not respond to ApiVersions have no other mechanism.
    const strict = supportsApiVersions(broker) || (security.sasl !== undefined && !isKerberos);
    if (strict || !memory?.lacksApiVersions(broker)) {
      if (broker.kafka09 !== undefined && security.sasl === undefined)
        return BrokerConnection.#connectSince09(broker, options);
      const requests = await open(broker, options);
      let hasResponse = false;
      try {
        const response = await requests.request(apiVersionsRequest(), {
          timeoutMs: strict || isKerberos ? timeoutMs : Math.min(timeoutMs, VERSIONS_TIMEOUT_MS),
          ...(signal && { signal }),
        });
        hasResponse = true;
        return new BrokerConnection(broker, BrokerVersions.reported(broker, response), requests);
      } catch (error) {
        requests.close();
        const isSilent = !hasResponse && ConnectorError.is(error) && error.code === 'BROKER_UNREACHABLE';
        if (!isSilent || signal?.aborted) throw error;
        // A SASL listener of 0.9 takes the request for an invalid Kerberos token, and closes the connection.
        const isKerberosOf09 = isKerberos && !strict && requests.isHungUp;
        if (security.sasl && !isKerberosOf09)
          throw isLegacy(broker) ? saslUnsupported(requests.address, error) : error;
        // Without SASL, only 0.8 closes the connection on ApiVersions, and 0.8 does not support TLS.
        if (strict || (security.protocol === 'SSL' && requests.isHungUp)) throw error;
      }
    }
    const connection = new BrokerConnection(
      broker,
      BrokerVersions.assumed(broker),
      await open(broker, options),
    );
    try {
      // A broken address is as silent as an old broker. Only a login or another request can tell them apart.
      await connection.#logInIfRequired(options);
      if (options.hasAlternatives && !security.sasl)
        await connection.request(listOffsetsRequest([], 'read_uncommitted'), { ...(signal && { signal }) });
    } catch (error) {
      connection.close();
      throw error;
    }
    memory?.markNoApiVersions(broker);
    return connection;
  }

  /**
   * Detects 0.9 with a probe instead of a timeout, so that a network problem cannot make a newer broker look like it.
   */
  static async #connectSince09(broker: BrokerEndpoint, options: AttemptOptions): Promise<BrokerConnection> {
    let requests = await open(broker, options);
    try {
      const response = await versionsSince09(requests, {
        ...options,
        is09Likely: broker.kafka09 === 'likely' || options.memory?.hasSeenLegacyBroker === true,
      });
      const versions =
        response === null ? BrokerVersions.assumed(broker) : BrokerVersions.reported(broker, response);
      if (requests.isClosed) requests = await open(broker, options);
      if (response === null) options.memory?.markNoApiVersions(broker);
      requests.open(options.maxFrameBytes);
      return new BrokerConnection(broker, versions, requests);
    } catch (error) {
      requests.close();
      throw error;
    }
  }

  /** Logs in if the protocol has SASL, and opens the connection for all requests. */
  async #logInIfRequired(options: BrokerConnectionOptions): Promise<void> {
    const { timeoutMs, maxFrameBytes, security: { sasl } = PLAINTEXT } = options;
    const requests = this.#requests;
    if (sasl !== undefined) {
      const { versions } = this;
      if (versions.legacy === null && versions.of(SASL_HANDSHAKE) === null)
        throw saslUnsupported(requests.address);
      const plan = { broker: this.broker, sasl, versions, timeoutMs };
      const validity = await logIn(requests, plan, options.signal);
      if (validity.lifetimeMs !== Infinity) this.#login = new ExpiringLogin(requests, plan, validity);
    }
    requests.open(maxFrameBytes);
  }

  /** The address that a look-up of the host has returned, for messages. */
  get ipAddress(): string | undefined {
    return this.#requests.ipAddress;
  }

  get closed(): boolean {
    return this.#requests.isClosed;
  }

  /**
   * Rejects with BROKER_UNREACHABLE (network, timeout, abort, closed) or BROKER_ERROR (a malformed response, or no common
   * version of the request, which leaves the connection open).
   */
  request<T>(request: KafkaRequest<T>, options?: RequestOptions): Promise<T> {
    return (this.#login ?? this.#requests).request(request, options);
  }

  /** Closes immediately and rejects all pending requests. */
  close(): void {
    this.#requests.close();
  }
}

async function open(broker: BrokerEndpoint, options: AttemptOptions): Promise<BrokerRequests> {
  const { clientId, timeoutMs, signal, memory, addresses, address, security = PLAINTEXT } = options;
  const { host, port } = broker;
  try {
    const socket = await openBrokerSocket({
      host,
      port,
      address,
      timeoutMs,
      tls: security.tls,
      socketFactory: options.socketFactory,
      ...(signal && { signal }),
    });
    return new BrokerRequests(socket, {
      address: brokerAddress(broker),
      ipAddress: address,
      clientId,
      timeoutMs,
      maxIdleMs: options.maxIdleMs,
      security,
      onFailure: () => {
        memory?.forget(broker);
        addresses?.failed({ host, port, address });
      },
    });
  } catch (error) {
    if (!signal?.aborted) memory?.forget(broker);
    throw error;
  }
}

function saslUnsupported(broker: string, cause?: unknown): ConnectorError {
  const text =
    `broker ${broker} does not support SaslHandshake, which Kafka has since 0.10; ` +
    'check security.protocol';
  return new ConnectorError('BROKER_ERROR', text, { broker, cause });
}

/** The probe is repeated, because 0.9 loses requests that it reads together with ApiVersions of any client. */
const PROBE_INTERVAL_MS = 1_000;
const EARLY_PROBE_MS = 50;
/** All brokers since 0.9 refuse this request with nothing but an error code. */
const PROBE = heartbeatRequest({ group: '', generationId: -1, memberId: '', instanceId: null });
const PROBE_RESPONSE_BYTES = 2;

/**
 * Asks a broker of 0.9 or later for its versions. Returns null for 0.9, which ignores the request. A timeout alone
 * cannot tell, since the network may be slow. But responses keep their order, so a broker that responds to a later
 * request first has ignored this one.
 *
 * Closes the connection if it has sent a probe, or has failed.
 */
async function versionsSince09(
  requests: BrokerRequests,
  {
    timeoutMs,
    signal,
    is09Likely,
  }: { readonly timeoutMs: number; readonly signal?: AbortSignal; readonly is09Likely: boolean },
): Promise<ApiVersionsResponse | null> {
  const versions = apiVersionsRequest();
  const either: KafkaRequest<ApiVersionsResponse | null> = {
    ...versions,
    read: (reader) => (reader.remainingBytes === PROBE_RESPONSE_BYTES ? null : versions.read(reader)),
  };
  let probes = 0;
  const probe = (): void => {
    probes += 1;
    requests.sendAlternative(PROBE);
    timer = setTimeout(probe, PROBE_INTERVAL_MS);
  };
  let timer = setTimeout(probe, Math.min(is09Likely ? EARLY_PROBE_MS : PROBE_INTERVAL_MS, timeoutMs / 3));
  try {
    return await requests.request(either, { timeoutMs, ...(signal && { signal }) });
  } catch (error) {
    if (is09Likely || !requests.isHungUp || !ConnectorError.is(error) || error.code !== 'BROKER_UNREACHABLE')
      throw error;
    const text = `${error.message}. Kafka 0.8 also does this: it needs zookeeper.connect, and group.membership=coordinator requires 0.9 or later`;
    throw new ConnectorError(error.code, text, { ...error.context, cause: error });
  } finally {
    clearTimeout(timer);
    if (probes > 0) requests.close();
  }
}
