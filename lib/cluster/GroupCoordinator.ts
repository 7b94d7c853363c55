import { setMaxListeners } from 'node:events';

import type { MonotonicMs } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { untilAnyAborted, withGracePeriod, withinTime } from '../common/withinTime';
import type { BrokerConnection } from '../kafka/connection/BrokerConnection';
import { brokerAddress, type BrokerEndpoint, type BrokerVersions } from '../kafka/connection/brokerVersions';
import { findCoordinatorRequest } from '../kafka/protocol/findCoordinator';
import type { KafkaRequest } from '../kafka/protocol/wire';
import type { Cluster } from './Cluster';
import { findCoordinator } from './findCoordinator';
import { HEAD_START_MS } from './KnownBrokers';

/** What limits a request. */
export interface RequestLimits {
  readonly signal: AbortSignal;
  /** Includes looking up the coordinator, the connection and the request. */
  readonly untilMs: MonotonicMs;
  /**
   * For requests that the coordinator holds back: after this long without a response, check that the broker is alive and still
   * the coordinator. Otherwise the connection is lost.
   */
  readonly checkAfterMs?: number;
}

export type RequestFor<T> = (versions: BrokerVersions, coordinator: BrokerEndpoint) => KafkaRequest<T>;

export interface CoordinatorResponse<T> {
  readonly response: T;
  /** `host:port` of the coordinator. */
  readonly broker: string;
}

/** With less time left, no request can succeed. Timers may fire a little early. */
const MIN_MS = 10;
/** One silent broker may use at most this fraction of the time of a look-up, so that others can still be asked. */
const SHARES = 3;
/** For each check of a coordinator that holds back a request. */
const CHECK_LIMIT_MS = 5_000;
/** With the whole `socket.timeout.ms`, connections to silent brokers would pile up. */
const ABANDONED_MS = 3_000;

/**
 * The broker that stores the offsets of a group, and a connection to it that nobody else uses. It is looked up when needed, and
 * again after the connection is lost or dropped. It handles one request at a time.
 */
export class GroupCoordinator {
  readonly #cluster: Pick<Cluster, 'pool' | 'brokers'>;
  readonly #group: string;
  /** Kept until it is lost; null while the coordinator is unknown. */
  #connection: BrokerConnection | null = null;
  /** Ends connection attempts. */
  readonly #closing = new AbortController();

  constructor(cluster: Pick<Cluster, 'pool' | 'brokers'>, group: string) {
    this.#cluster = cluster;
    this.#group = group;
    setMaxListeners(Infinity, this.#closing.signal); // one per connection attempt, which is not a leak
  }

  /**
   * Sends a request to the coordinator. Rejects with BROKER_UNREACHABLE (no broker names the coordinator, or it does
   * not respond) or BROKER_ERROR, with the error that `request` throws, with the error of reading the brokers, or with
   * the reason of the signal.
   *
   * @param request - called right before the request is sent
   */
  async request<T>(request: RequestFor<T>, limits: RequestLimits): Promise<CoordinatorResponse<T>> {
    const kept = this.#connection;
    if (kept !== null && !kept.closed) {
      try {
        return await this.#send(kept, request, limits);
      } catch (error) {
        // A connection that died while it was idle fails only now. If the coordinator was silent instead, the time is
        // over.
        const isDead = isUnreachable(error) && performance.now() < limits.untilMs - MIN_MS;
        if (!isDead || limits.signal.aborted) throw error;
      }
    }
    return this.#send(await this.#open(limits), request, limits);
  }

  /** While the coordinator holds back a request: sends it another one, on the shared connection. Null without a response. */
  async requestMeanwhile<T>(request: KafkaRequest<T>, signal: AbortSignal): Promise<T | null> {
    const broker = this.#connection?.broker;
    if (broker === undefined) return null;
    return within('no response', { signal, untilMs: performance.now() + CHECK_LIMIT_MS }, (ending) =>
      this.#cluster.pool.request(broker, request, { signal: ending }),
    ).catch(() => null);
  }

  /** Opens the connection before a request needs it. Rejects like `request`. */
  async connect(limits: RequestLimits): Promise<void> {
    if (this.#connection?.closed !== false) await this.#open(limits);
  }

  /** The next request looks up the coordinator again. No request may be pending. */
  drop(): void {
    if (this.#connection !== null) this.#cluster.pool.giveBack(this.#connection);
    this.#connection = null;
  }

  /** Ends everything. */
  close(): void {
    this.#closing.abort();
    this.#connection?.close();
  }

  async #send<T>(
    connection: BrokerConnection,
    request: RequestFor<T>,
    limits: RequestLimits,
  ): Promise<CoordinatorResponse<T>> {
    const timeoutMs = remainingMs(limits);
    const broker = brokerAddress(connection.broker);
    const message = request(connection.versions, connection.broker);
    const late = `group coordinator ${broker} has not responded to ${message.api.name}`;
    const { checkAfterMs } = limits;
    const response = await within(late, limits, (signal) =>
      connection.request(message, {
        timeoutMs: Math.min(timeoutMs, checkAfterMs ?? timeoutMs),
        ...(checkAfterMs !== undefined && {
          isHeldBack: () => this.#isCoordinator(connection.broker, signal),
        }),
        signal,
      }),
    );
    return { response, broker };
  }

  async #isCoordinator(broker: BrokerEndpoint, signal: AbortSignal): Promise<boolean> {
    const limits = { signal, untilMs: performance.now() + CHECK_LIMIT_MS };
    try {
      if (brokerAddress(await this.#lookUp(limits)) !== brokerAddress(broker)) return false;
      await within('no response', limits, (ending) =>
        this.#cluster.pool.request(broker, findCoordinatorRequest(this.#group), { signal: ending }),
      );
      return true;
    } catch {
      return false;
    }
  }

  async #open({ signal, untilMs, checkAfterMs = Infinity }: RequestLimits): Promise<BrokerConnection> {
    // The long wait is for the response. A silent broker must not use it up before the request is sent.
    const limits = { signal, untilMs: Math.min(untilMs, performance.now() + checkAfterMs) };
    this.drop();
    const coordinator = await this.#lookUp(limits);
    const late = `the group coordinator, ${brokerAddress(coordinator)}, could not be connected to`;
    const connection = await within(late, limits, (signal) => this.#connect(coordinator, signal));
    this.#connection = connection;
    // If it was ended in the meantime, there was nothing to drop yet.
    if (limits.signal.aborted) this.drop();
    return connection;
  }

  #lookUp(limits: RequestLimits): Promise<BrokerEndpoint> {
    const headStartMs = Math.min(HEAD_START_MS, remainingMs(limits) / SHARES);
    return within('no broker has named the group coordinator', limits, (signal) =>
      findCoordinator(this.#cluster, this.#group, { signal, headStartMs }),
    );
  }

  /**
   * The attempt continues for a moment when nobody waits for it any more. Brokers of 0.9 are recognised only after up
   * to 2 s of silence, and the next look-up should not have to wait for that again.
   */
  async #connect(broker: BrokerEndpoint, signal: AbortSignal): Promise<BrokerConnection> {
    const connection = await withGracePeriod(signal, ABANDONED_MS, (abandoned) =>
      untilAnyAborted([abandoned, this.#closing.signal], (ending) => this.#cluster.pool.take(broker, ending)),
    );
    if (signal.aborted) connection.close();
    return connection;
  }
}

/** @param what - what has not happened, if the time runs out */
function within<T>(
  what: string,
  limits: RequestLimits,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const limitMs = remainingMs(limits);
  const late = (): ConnectorError =>
    new ConnectorError('BROKER_UNREACHABLE', `${what} within ${Math.round(limitMs)} ms`);
  return withinTime({ limitMs, late, signal: limits.signal }, work);
}

/** At least 1 ms, so that work which takes no time can still succeed. */
function remainingMs({ untilMs }: RequestLimits): number {
  return Math.max(1, untilMs - performance.now());
}

function isUnreachable(error: unknown): error is ConnectorError {
  return ConnectorError.is(error) && error.code === 'BROKER_UNREACHABLE';
}
