import PQueue from 'p-queue';

import { Deadline } from '../common/Deadline';
import { MAX_INT } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { atAddress } from '../common/HostAddresses';
import { thisMoment, type Moment } from '../common/lease';
import type { BrokerConnection } from '../kafka/connection/BrokerConnection';
import { brokerAddress, type BrokerEndpoint, type BrokerVersions } from '../kafka/connection/brokerVersions';
import { COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR } from '../kafka/protocol/errorCodes';
import { findCoordinatorRequest } from '../kafka/protocol/findCoordinator';
import type { KafkaRequest } from '../kafka/protocol/wire';
import type { Cluster } from './Cluster';
import { ConnectionAttempts, type Attempt } from './ConnectionAttempts';
import { findCoordinator } from './findCoordinator';
import { HEAD_START_MS } from './KnownBrokers';

/** A response has one error code, or one for each of its partitions or groups. */
export type WithErrorCodes = { readonly errorCode: number } | readonly { readonly errorCode: number }[];

export type RequestFor<R> = (versions: BrokerVersions, coordinator: BrokerEndpoint) => KafkaRequest<R>;

export interface CoordinatorResponse<R> {
  readonly response: R;
  /** `host:port` of the coordinator. */
  readonly broker: string;
  /** The coordinator counts its timeouts from when the request arrived, which is later. */
  readonly sentAt: Moment;
}

/** The connection to the coordinator, for the one whose turn it is. */
export interface CoordinatorTurn {
  /** Opens the connection before a request needs it. Rejects like `send`. */
  connect(deadline: Deadline): Promise<void>;
  /**
   * Rejects with BROKER_UNREACHABLE (no broker names the coordinator, or it does not respond) or BROKER_ERROR, with the
   * error that `request` throws, with the error of reading the brokers, or with the reason of the signal.
   *
   * @param request - called right before the request is sent
   * @param deadline - includes the wait for a connection. The search for the coordinator and the connecting go on
   *   afterwards, for the next request.
   * @param checkAfterMs - for requests that the coordinator holds back. After this long without a response, the broker
   *   must prove that it is alive and still the coordinator.
   */
  send<R extends WithErrorCodes>(
    request: RequestFor<R>,
    deadline: Deadline,
    checkAfterMs?: number,
  ): Promise<CoordinatorResponse<R>>;
}

interface RequestLimits {
  /** For the caller. */
  readonly deadline: Deadline;
  /** How long the connection may be silent after the request is sent. */
  readonly timeoutMs: number;
  readonly mayBeHeldBack: boolean;
}

/** With less time left, no request can succeed. Timers may fire a little early. */
const MIN_MS = 10;
/** A look-up has time for this many silent brokers. */
const BROKERS_PER_LOOK_UP = 3;
/** For each check of a coordinator that holds back a request. */
const CHECK_LIMIT_MS = 5_000;

/**
 * The client of a group's coordinator, with a connection that nobody else uses. It finds the coordinator when needed, and
 * again after the connection is lost or the broker says that it does not coordinate the group.
 */
export class GroupCoordinator {
  readonly #cluster: Pick<Cluster, 'pool' | 'brokers'>;
  readonly #group: string;
  /** Null while the coordinator is unknown. */
  #connection: BrokerConnection | null = null;
  #versions: BrokerVersions | null = null;
  /** Brokers handle the requests of a connection one after the other, and none may overtake another. */
  readonly #turns = new PQueue({ concurrency: 1 });
  /** Null unless a connection is being opened. */
  #opening: ConnectionAttempts | null = null;
  /** A request whose caller has run out of time, until it ends. Never rejects. */
  #unanswered: Promise<unknown> | null = null;
  #isClosed = false;

  constructor(cluster: Pick<Cluster, 'pool' | 'brokers'>, group: string) {
    this.#cluster = cluster;
    this.#group = group;
  }

  /** Of the last coordinator that was asked; null before the first. */
  get versions(): BrokerVersions | null {
    return this.#versions;
  }

  /** Runs the work after all that was given before. */
  inTurn<T>(work: (turn: CoordinatorTurn) => Promise<T>): Promise<T> {
    return this.#turns.add(() => work({ connect: this.#connect, send: this.#send }));
  }

  /** Opens the connection in the background. If that fails, the next request tries again and reports the error. */
  prepare(deadline: Deadline): void {
    this.inTurn(() => this.#connect(deadline)).catch(() => undefined);
  }

  /** Sends the coordinator a request on the shared connection, so that it needs no turn. Null without a response. */
  async sendMeanwhile<T>(
    request: (coordinator: BrokerEndpoint) => KafkaRequest<T>,
    signal: AbortSignal,
  ): Promise<T | null> {
    const broker = this.#connection?.broker;
    if (broker === undefined) return null;
    return new Deadline(CHECK_LIMIT_MS, signal)
      .run((ending) => this.#cluster.pool.request(broker, request(broker), { signal: ending }))
      .catch(() => null);
  }

  /** Cancels the running request, and all attempts to connect. */
  close(): void {
    this.#isClosed = true;
    this.#opening?.abort(closed());
    this.#connection?.close();
  }

  readonly #connect: CoordinatorTurn['connect'] = async (deadline) => {
    if (this.#connection?.closed !== false) await this.#open(deadline);
  };

  readonly #send: CoordinatorTurn['send'] = async (request, deadline, checkAfterMs) => {
    const unanswered = this.#unanswered;
    if (unanswered !== null)
      await within('the group coordinator has not responded to the last request', deadline, () => unanswered);
    const timeoutMs = Math.max(1, Math.min(Math.ceil(deadline.leftMs), checkAfterMs ?? MAX_INT));
    const limits = { deadline, timeoutMs, mayBeHeldBack: checkAfterMs !== undefined };
    const kept = this.#connection;
    if (kept !== null && !kept.closed) {
      try {
        return await this.#sendOn(kept, request, limits);
      } catch (error) {
        // A connection that died while it was idle fails only now. If the coordinator was silent instead, the time is
        // over.
        const isDead = isUnreachable(error) && deadline.leftMs > MIN_MS;
        if (!isDead || deadline.signal.aborted) throw error;
      }
    }
    // The long wait is for the response. A silent broker must not use it up before the request is sent.
    const connection = await deadline.during(() => this.#open(deadline.atMost(checkAfterMs ?? Infinity)));
    return this.#sendOn(connection, request, limits);
  };

  async #sendOn<R extends WithErrorCodes>(
    connection: BrokerConnection,
    request: RequestFor<R>,
    { deadline, timeoutMs, mayBeHeldBack }: RequestLimits,
  ): Promise<CoordinatorResponse<R>> {
    const broker = brokerAddress(connection.broker);
    this.#versions = connection.versions;
    const sentAt = thisMoment();
    const message = request(connection.versions, connection.broker);
    const place = broker + atAddress({ address: connection.ipAddress });
    const late = `group coordinator ${place} has not responded to ${message.api.name}`;
    const response = await within(late, deadline, (signal) => {
      if (mayBeHeldBack) {
        const isHeldBack = (): Promise<boolean> => this.#isCoordinator(connection.broker, signal);
        return connection.request(message, { timeoutMs, isHeldBack, signal });
      }
      // Connecting may have used up most of the time. An abort at the deadline would close the new connection.
      const responding = connection.request(message, { timeoutMs, signal: deadline.signal });
      const ended = (): null => (this.#unanswered = null);
      this.#unanswered = responding.then(ended, ended);
      return responding;
    });
    if (isNotCoordinator(response)) this.#drop();
    return { response, broker, sentAt };
  }

  async #isCoordinator(broker: BrokerEndpoint, signal: AbortSignal): Promise<boolean> {
    const deadline = new Deadline(CHECK_LIMIT_MS, signal);
    try {
      const named = await deadline.run((ending) => this.#lookUp(CHECK_LIMIT_MS, ending));
      if (brokerAddress(named) !== brokerAddress(broker)) return false;
      await deadline.run((ending) =>
        this.#cluster.pool.request(broker, findCoordinatorRequest(this.#group), { signal: ending }),
      );
      return true;
    } catch {
      return false;
    }
  }

  /** Each request starts with a new look-up, because the coordinator of an earlier attempt may have failed since. */
  async #open(deadline: Deadline): Promise<BrokerConnection> {
    deadline.signal.throwIfAborted();
    if (this.#isClosed) throw closed();
    this.#drop();
    const { pool } = this.#cluster;
    const step = { isLookUp: true, what: 'no broker has named the group coordinator', ms: deadline.leftMs };
    const opening = this.#addAttempt(async (signal) => {
      const coordinator = await this.#lookUp(step.ms, signal);
      step.isLookUp = false;
      step.what = `the group coordinator, ${brokerAddress(coordinator)}, could not be connected to`;
      step.ms = deadline.leftMs;
      return pool.take(coordinator, signal);
    });
    try {
      return await deadline.run(
        () => opening,
        () => tooLate(step.what, step.ms),
      );
    } finally {
      if (step.isLookUp && this.#opening !== null) pool.markOverdue();
    }
  }

  #addAttempt(attempt: Attempt): Promise<BrokerConnection> {
    if (this.#opening !== null) this.#opening.add(attempt);
    else {
      this.#opening = new ConnectionAttempts(attempt);
      this.#opening.result.then(
        (connection) => {
          this.#opening = null;
          this.#connection = connection;
          if (this.#isClosed) connection.close();
        },
        () => (this.#opening = null),
      );
    }
    return this.#opening.result;
  }

  /** @param wantedMs - several brokers are asked within this time, if the first ones are silent */
  #lookUp(wantedMs: number, signal: AbortSignal): Promise<BrokerEndpoint> {
    const headStartMs = Math.min(HEAD_START_MS, wantedMs / BROKERS_PER_LOOK_UP);
    return findCoordinator(this.#cluster, this.#group, { signal, headStartMs });
  }

  #drop(): void {
    if (this.#connection !== null) this.#cluster.pool.giveBack(this.#connection);
    this.#connection = null;
  }
}

/** @param what - what has not happened, if the time runs out */
function within<T>(what: string, deadline: Deadline, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const { leftMs } = deadline;
  return deadline.run(work, () => tooLate(what, leftMs));
}

function tooLate(what: string, limitMs: number): ConnectorError {
  return new ConnectorError('BROKER_UNREACHABLE', `${what} within ${Math.max(1, Math.round(limitMs))} ms`);
}

function closed(): ConnectorError {
  return new ConnectorError('BROKER_UNREACHABLE', 'the connection to the group coordinator is closed');
}

/** Whether the broker is not the coordinator, or no longer. */
function isNotCoordinator(response: WithErrorCodes): boolean {
  return [response]
    .flat()
    .some(({ errorCode }) => errorCode === NOT_COORDINATOR || errorCode === COORDINATOR_NOT_AVAILABLE);
}

function isUnreachable(error: unknown): error is ConnectorError {
  return ConnectorError.is(error) && error.code === 'BROKER_UNREACHABLE';
}
