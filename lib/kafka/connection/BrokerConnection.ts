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
import { WrongBrokerErrors } from './WrongBrokerErrors';
import { throughAnyAddress, type Route } from './throughAnyAddress';

export type { BrokerEndpoint, BrokerVersions } from './brokerVersions';

export interface BrokerConnectionOptions {
  readonly clientId: string;
  /** The timeout for each step of `connect`, and the default timeout for requests. */
  readonly timeoutMs: number;
  /** The connection closes after this long without a request. Default: never. */
  readonly maxIdleMs?: number | undefined;
  /** The maximum size of a response. A larger response is rejected. */
  readonly maxFrameBytes: number;
  /** The TLS and SASL settings. Default: plaintext without authentication. */
  readonly security?: BrokerSecurity;
  readonly socketFactory?: SocketFactory | undefined;
  /** Aborts `connect`. The signal has no effect once the connection is established. */
  readonly signal?: AbortSignal;
  /** Remembers which brokers do not respond to ApiVersions. */
  readonly memory?: BrokerVersionsMemory;
  /** The cache of DNS lookups, which all connections of a client share. */
  readonly addresses?: HostAddresses;
  /** Called when the broker's versions are known. */
  readonly onResponse?: (() => void) | undefined;
}

type AttemptOptions = BrokerConnectionOptions & Route;

/**
 * How long to wait for an ApiVersions response from a broker that may be too old to know that request. The timeout is
 * needed for Kafka 0.9, which never responds. Kafka 0.8 closes the connection instead.
 */
const VERSIONS_TIMEOUT_MS = 2000;

/**
 * An authenticated connection to one broker, together with the request versions that the broker supports. The first
 * error closes the connection, and so does a broker that keeps answering NOT_LEADER or NOT_COORDINATOR. This class
 * never retries or reconnects; the caller must open a new connection.
 */
export class BrokerConnection {
  readonly broker: BrokerEndpoint;
  /** The request versions to use with this broker. */
  readonly versions: BrokerVersions;
  readonly #requests: BrokerRequests;
  /** Renews the SASL login before it expires. Null if the broker does not limit the lifetime of the login. */
  #login: ExpiringLogin | null = null;
  /** Null until the connection is established. */
  #wrongBrokerErrors: WrongBrokerErrors | null = null;
  /** The number of unanswered requests, including those that `#login` has queued. */
  #unanswered = 0;

  private constructor(broker: BrokerEndpoint, versions: BrokerVersions, requests: BrokerRequests) {
    this.broker = broker;
    this.versions = versions;
    this.#requests = requests;
    requests.versions = versions;
  }

  /**
   * Connects to a broker, negotiates request versions, and authenticates. If the host has several IP addresses, this
   * method logs in only at the first address that responds. Parallel logins are avoided because brokers limit the rate
   * of logins, and because a few failed logins can lock the user's account. Kafka 0.9 with Kerberos is an exception: it
   * responds to nothing before the login, so each address that is tried gets one.
   */
  static async connect(broker: BrokerEndpoint, given: BrokerConnectionOptions): Promise<BrokerConnection> {
    const options = { addresses: new HostAddresses(), ...given };
    const connection = await throughAnyAddress(broker, options, (route) =>
      BrokerConnection.#negotiate(broker, { ...options, ...route }),
    );
    options.onResponse?.();
    try {
      if (connection.versions.legacy === null) await connection.#logInIfRequired(options);
      const server = { host: broker.host, port: broker.port, address: connection.ipAddress };
      connection.#wrongBrokerErrors = new WrongBrokerErrors(server, options.addresses);
      return connection;
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  /**
   * Connects to one IP address and negotiates request versions. If the broker does not respond to ApiVersions, this
   * method normally assumes Kafka 0.8 or 0.9, and reconnects.
   *
   * However, the method throws if the broker's registration in ZooKeeper shows Kafka 0.10 or later. Treating such a
   * broker as old would be harmful: it would have to down-convert every message for the old request versions, and the
   * messages would lose their timestamps.
   */
  static async #negotiate(broker: BrokerEndpoint, options: AttemptOptions): Promise<BrokerConnection> {
    const { memory, signal, timeoutMs, security = PLAINTEXT } = options;
    const isKerberos = security.sasl?.mechanism === 'GSSAPI';
    // `strict` is true if the broker is known to support ApiVersions. A missing response is then an error. There are
    // two ways to know this: the broker's registration in ZooKeeper shows it, or a SASL mechanism other than Kerberos
    // is configured. (Brokers that are too old for ApiVersions support only Kerberos.)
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
        // A SASL listener of Kafka 0.9 treats ApiVersions as an invalid Kerberos token, and closes the connection.
        const isKerberosOf09 = isKerberos && !strict && requests.isHungUp;
        if (security.sasl && !isKerberosOf09)
          throw isLegacy(broker) ? saslUnsupported(requests.address, error) : error;
        // Throw if the failure cannot be explained by an old broker. One case is a broker that is known to support
        // ApiVersions. The other is a closed TLS connection: closing on ApiVersions is typical of Kafka 0.8, but 0.8
        // does not support TLS.
        if (strict || (security.protocol === 'SSL' && requests.isHungUp)) throw error;
      }
    }
    const connection = new BrokerConnection(
      broker,
      BrokerVersions.assumed(broker),
      await open(broker, options),
    );
    try {
      // ApiVersions got no response, which can mean either an old broker or an IP address that does not work. A login
      // confirms that a broker listens here.
      await connection.#logInIfRequired(options);
      if (!security.sasl) await connection.#confirmAddress(options);
    } catch (error) {
      connection.close();
      throw error;
    }
    memory?.markNoApiVersions(broker);
    return connection;
  }

  /**
   * Connects to a broker that is expected to run Kafka 0.9 or later. Kafka 0.9 ignores ApiVersions. To recognize that
   * release, the client sends a second request: if the second request is answered first, the broker runs 0.9. Waiting
   * for ApiVersions to time out would be unreliable, because a network problem could make a newer broker look like 0.9.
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
      const mustReconnect = requests.isClosed;
      if (mustReconnect) requests = await open(broker, options);
      if (response === null) options.memory?.markNoApiVersions(broker);
      requests.open(options.maxFrameBytes);
      const connection = new BrokerConnection(broker, versions, requests);
      if (mustReconnect) await connection.#confirmAddress(options);
      return connection;
    } catch (error) {
      requests.close();
      throw error;
    }
  }

  /**
   * Waits for a response on a connection that has had none yet, so that a silent address is not chosen over the host's
   * other addresses. A fetch would reveal that only after minutes, because Kafka 0.9 also throttles by staying silent.
   */
  async #confirmAddress({ hasAlternatives, signal }: Route): Promise<void> {
    if (hasAlternatives)
      await this.request(listOffsetsRequest([], 'read_uncommitted'), { ...(signal && { signal }) });
  }

  /**
   * Authenticates if SASL is configured. Then raises the response size limit from its small initial value to
   * `maxFrameBytes`.
   */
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

  /** The IP address that the host name resolved to, for use in error messages. Undefined if no lookup was made. */
  get ipAddress(): string | undefined {
    return this.#requests.ipAddress;
  }

  get closed(): boolean {
    return this.#requests.isClosed;
  }

  /**
   * Sends a request and resolves with its response. Rejects with BROKER_UNREACHABLE after a network error, a timeout or
   * an abort, or if the connection is closed. Rejects with BROKER_ERROR if the response is malformed, or if client and
   * broker have no common version of the request. A missing common version does not close the connection.
   */
  async request<T>(request: KafkaRequest<T>, options?: RequestOptions): Promise<T> {
    this.#unanswered += 1;
    try {
      const response = await (this.#login ?? this.#requests).request(request, options);
      this.#wrongBrokerErrors?.note(request.api, response);
      return response;
    } finally {
      this.#unanswered -= 1;
      // Wait for the other requests, because the broker may be the right one after all.
      if (this.#unanswered === 0 && this.#wrongBrokerErrors?.arePersistent === true) this.close();
    }
  }

  /** Closes the connection immediately, and rejects all pending requests. */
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

/**
 * To detect Kafka 0.9, which ignores ApiVersions, the client follows ApiVersions with a probe request. The probe is
 * repeated at this interval, because a single probe could get lost. Whenever Kafka 0.9 receives ApiVersions from any
 * client, it drops the other requests that it has read at the same time.
 */
const PROBE_INTERVAL_MS = 1_000;
const EARLY_PROBE_MS = 50;
/**
 * The probe request that detects Kafka 0.9: an invalid Heartbeat. Every broker since 0.9 responds to it with only an
 * error code.
 */
const PROBE = heartbeatRequest({ group: '', generationId: -1, memberId: '', instanceId: null });
const PROBE_RESPONSE_BYTES = 2;

/**
 * Sends ApiVersions to a broker that runs Kafka 0.9 or later. Returns null for 0.9, which ignores the request.
 *
 * A timeout cannot prove that the request was ignored, because the network may just be slow. So if the response does
 * not arrive soon, this function sends a second request as a probe. Brokers respond in order, so if the probe is
 * answered first, ApiVersions was ignored.
 *
 * The connection ends up closed if a probe was sent, or if the ApiVersions request failed.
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
