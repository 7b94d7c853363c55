import { Deadline } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import { errorText } from '../common/errorText';
import type { BrokerConnection } from '../kafka/connection/BrokerConnection';
import {
  brokerAddress,
  supportsApiVersions,
  type BrokerEndpoint,
  type BrokerVersions,
} from '../kafka/connection/brokerVersions';
import { ConnectTimeout } from '../kafka/connection/ConnectTimeout';
import { mayCreateTopics } from '../kafka/protocol/metadata';
import type { KafkaRequest } from '../kafka/protocol/wire';
import type { Connect } from './connectWith';
import { SharedConnection } from './SharedConnection';

/** A connection may have died unnoticed while it was idle. After this much silence, a new one is tried. */
const REUSED_SILENCE_MS = 3_000;
/** Kafka 0.9 may be recognised only by 2 s of silence. */
const MIN_OLD_BROKER_MS = 3_000;

export interface BrokerPoolOptions {
  readonly connect: Connect;
  /** `socket.timeout.ms` */
  readonly timeoutMs: number;
  /** How long a connection that was given back waits for its next owner. */
  readonly spareMs: number;
  /**
   * For a client that lives for one call: how long a broker may be silent. A broker that has failed is then not tried
   * again, so the call waits for it only once.
   */
  readonly serverTimeoutMs?: number | undefined;
}

/**
 * All connections of a client. Look-ups share one connection per broker. Requests that a broker holds back, or that
 * must not wait behind others (fetches, joins, heartbeats, commits), take a connection of their own.
 */
export class BrokerPool {
  readonly #options: BrokerPoolOptions;
  /** By address. */
  readonly #shared = new Map<string, SharedConnection>();
  /** Connections that were given back, with the timers that close them. */
  readonly #spare = new Map<BrokerConnection, NodeJS.Timeout>();
  /** Everything that `closeAll` must close, including what is taken or retired. */
  readonly #connections = new Set<BrokerConnection>();
  readonly #allShared = new Set<SharedConnection>();
  /** With `serverTimeoutMs`: the first failure of each broker, by address. */
  readonly #failures = new Map<string, unknown>();
  /** Whether a broker runs 0.11 or later. A silent one in its cluster then does not run 0.9. */
  #hasNewBroker = false;
  /** Why the pool was closed; null while it is open. */
  #closedBy: Error | null = null;

  constructor(options: BrokerPoolOptions) {
    this.#options = options;
  }

  /** Whether a request to this broker needs no new connection. */
  isConnected(broker: BrokerEndpoint): boolean {
    const shared = this.#shared.get(brokerAddress(broker));
    return shared !== undefined && shared.isUsable && shared.isOpen;
  }

  async versionsOf(
    broker: BrokerEndpoint,
    signal: AbortSignal = new AbortController().signal,
  ): Promise<BrokerVersions> {
    return this.#sharedWith(broker).use(({ versions }) => versions, signal);
  }

  /** Sends a request on the shared connection. It may be sent twice. An abort only ends the wait. */
  async request<T>(
    broker: BrokerEndpoint,
    request: KafkaRequest<T>,
    { signal = new AbortController().signal }: { readonly signal?: AbortSignal } = {},
  ): Promise<T> {
    const { serverTimeoutMs, timeoutMs } = this.#options;
    const send = (silenceMs: number): Promise<T> =>
      this.#sharedWith(broker).use(async (connection) => {
        try {
          return await connection.request(request, { timeoutMs: silenceMs });
        } catch (error) {
          throw connection.closed ? this.#failed(broker, error) : error;
        }
      }, signal);
    if (serverTimeoutMs !== undefined) return send(serverTimeoutMs);
    if (!this.isConnected(broker)) return send(timeoutMs);
    // Behind another request, silence says nothing about the connection.
    const { isIdle } = this.#sharedWith(broker);
    try {
      return await send(isIdle ? Math.min(timeoutMs, REUSED_SILENCE_MS) : timeoutMs);
    } catch (error) {
      if (signal.aborted || !ConnectorError.is(error) || error.code !== 'BROKER_UNREACHABLE') throw error;
      return send(timeoutMs);
    }
  }

  /** A look-up has taken too long, but goes on. Later requests then do not wait behind it on a silent connection. */
  markOverdue(): void {
    for (const shared of this.#shared.values()) shared.markOverdue();
  }

  /** A connection for the caller alone, who must close it or give it back. */
  async take(broker: BrokerEndpoint, signal: AbortSignal): Promise<BrokerConnection> {
    this.#assertOpen();
    for (const [spare, timer] of this.#spare) {
      if (spare.closed || brokerAddress(spare.broker) !== brokerAddress(broker)) continue;
      clearTimeout(timer);
      this.#spare.delete(spare);
      return spare;
    }
    const connection = await this.#options.connect(broker, signal);
    if (this.#closedBy !== null) connection.close();
    this.#assertOpen();
    this.#hasNewBroker ||= !mayCreateTopics(connection.versions);
    for (const one of this.#connections) if (one.closed) this.#connections.delete(one);
    this.#connections.add(connection);
    return connection;
  }

  /** Keeps a connection for the next `take`. No request may be pending on it. */
  giveBack(connection: BrokerConnection): void {
    if (connection.closed || this.#spare.has(connection)) return;
    const timer = setTimeout(() => {
      this.#spare.delete(connection);
      connection.close();
    }, this.#options.spareMs);
    this.#spare.set(connection, timer);
  }

  /** Closes the shared connections to all other addresses, once their requests have ended. */
  keepOnly(brokers: readonly BrokerEndpoint[]): void {
    const kept = new Set(brokers.map(brokerAddress));
    for (const [address, shared] of this.#shared) {
      if (kept.has(address)) continue;
      this.#shared.delete(address);
      shared.retire();
    }
  }

  /** Closes all connections, also those that were taken. New ones can be opened afterwards. */
  closeAll(): void {
    for (const timer of this.#spare.values()) clearTimeout(timer);
    for (const one of [...this.#allShared, ...this.#connections]) one.close();
    for (const all of [this.#spare, this.#shared, this.#allShared, this.#connections]) all.clear();
  }

  /** @param reason - what requests reject with from now on */
  close(reason: Error): void {
    this.#closedBy ??= reason;
    this.closeAll();
  }

  #sharedWith(broker: BrokerEndpoint): SharedConnection {
    this.#assertOpen();
    const address = brokerAddress(broker);
    if (this.#failures.has(address)) throw this.#failures.get(address);
    const known = this.#shared.get(address);
    if (known?.isUsable === true) return known;
    known?.retire();
    const shared = new SharedConnection((signal) => this.#open(broker, signal));
    for (const one of this.#allShared) if (one.isClosed) this.#allShared.delete(one);
    this.#allShared.add(shared);
    this.#shared.set(address, shared);
    return shared;
  }

  async #open(endpoint: BrokerEndpoint, signal: AbortSignal): Promise<BrokerConnection> {
    const { serverTimeoutMs } = this.#options;
    if (serverTimeoutMs === undefined) return this.take(endpoint, signal);
    const mayBeOld = !this.#hasNewBroker && !supportsApiVersions(endpoint);
    const limitMs = Math.max(serverTimeoutMs, mayBeOld ? MIN_OLD_BROKER_MS : 0);
    const timeout = new ConnectTimeout(limitMs);
    let attempt: Promise<BrokerConnection> | undefined;
    try {
      return await new Deadline(limitMs, signal).run(
        (ending) => (attempt = this.take(endpoint, ending)),
        () => timeout,
      );
    } catch (error) {
      if (signal.aborted) throw this.#closedBy ?? error;
      if (error !== timeout || attempt === undefined) throw this.#failed(endpoint, error);
      // The aborted attempt ends at once. Only its error tells whether the look-up or which addresses took the time.
      return await attempt.catch((cause: unknown) => {
        const text = `${errorText(cause)}; if it is only slow, raise timeoutMs (--timeout)`;
        const broker = brokerAddress(endpoint);
        throw this.#failed(endpoint, new ConnectorError('BROKER_UNREACHABLE', text, { broker, cause }));
      });
    }
  }

  /** Returns the error to report. */
  #failed(broker: BrokerEndpoint, error: unknown): unknown {
    if (this.#closedBy !== null || this.#options.serverTimeoutMs === undefined)
      return this.#closedBy ?? error;
    const address = brokerAddress(broker);
    if (!this.#failures.has(address)) this.#failures.set(address, error);
    return this.#failures.get(address);
  }

  #assertOpen(): void {
    if (this.#closedBy !== null) throw this.#closedBy;
  }
}
