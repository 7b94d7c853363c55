import { Deadline } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import { HostAddresses, type Server } from '../common/HostAddresses';
import type { Moment, SessionState } from '../common/lease';
import { SessionLease } from '../common/SessionLease';
import {
  chrootMissing,
  loginRequired,
  noConnection,
  openError,
  refusal,
  sessionLost,
  whyExpired,
} from './sessionErrors';
import { SessionRequests } from './sessionRequests';
import {
  failureCode,
  type SessionOptions,
  type WatchOption,
  type Znode,
  type ZnodeKind,
  type ZnodeStat,
} from './sessionTypes';
import { ZookeeperClient } from './ZookeeperClient';
import { ZookeeperHeartbeat } from './ZookeeperHeartbeat';

export type { SessionOptions, WatchOption, Znode, ZnodeKind, ZnodeStat } from './sessionTypes';

/**
 * The minimum time for trying all servers, even if a shorter session timeout is requested: servers grant a longer
 * one.
 */
const MIN_ROUND_MS = 1_000;

/** `close` stops trying to reach the server after this time. */
const CLOSE_TIMEOUT_MS = 2_000;

/** `open` may take this much longer than its timeout, to close the session that it has opened on the server. */
const ABANDON_TIMEOUT_MS = 500;

/**
 * One ZooKeeper session, from its opening to its end. A new session is a new object.
 *
 * The session counts as alive only while its lease is valid. Responses of the ensemble's leader renew the lease. The
 * negotiated timeout is counted from a moment before which the leader cannot have started its own clock for the
 * session. Without a renewal in that time the session is lost here, whatever servers say later.
 *
 * On the server, a lost session may still be alive, or become alive again when the server restarts, and its nodes would
 * block the next session. So its client continues until a server has ended the session, `close` is called, or the next
 * session is opened.
 */
export class ZookeeperSession {
  /** Must be checked before anything that only the owner of the session may do. */
  readonly lease = new SessionLease({
    over: () => this.#loseIfLeaseOver(),
    // If a server accepts the session on a new connection, the lease is renewed from that moment. A heartbeat would
    // renew it only from an earlier one.
    clockJumped: () => {
      this.#options.logger.info(
        'the clock has changed: asking ZooKeeper whether the session is still alive',
        {
          sessionId: this.#id,
        },
      );
      if (this.#client.isConnected) this.#client.dropConnection();
    },
  });
  /** Counts the connections of the session. Watches miss what happens between two connections. */
  connection = 0;
  readonly #options: SessionOptions;
  readonly #client: ZookeeperClient;
  readonly #heartbeat: ZookeeperHeartbeat;
  readonly #requests: SessionRequests;
  /** Changed only by `#enter`. */
  #state: SessionState = 'suspended';
  /** Empty until the first connection. */
  #id = '';
  /** States are reported only after `open`, which reports the first one by resolving. */
  #isOpen = false;
  /** Why the session is over. */
  #reason: ConnectorError | undefined;
  /** Resolves when the session has ended on the server. Shared by all who wait for it. */
  #ending: Promise<void> | undefined;

  private constructor(options: SessionOptions) {
    this.#options = options;
    const { servers, chroot, sessionTimeoutMs, connectionTimeoutMs, credentials, logger } = options;
    this.#client = new ZookeeperClient({
      servers,
      chroot,
      sessionTimeoutMs,
      credentials,
      security: options.security ?? {},
      socketFactory: options.socketFactory,
      addresses: options.addresses ?? new HostAddresses(logger),
      logger,
      // Every server is tried before the time is over.
      attemptTimeoutMs:
        Math.min(Math.max(sessionTimeoutMs, MIN_ROUND_MS), connectionTimeoutMs) /
        (servers.split(',').length + 1),
      events: {
        connected: (sentAfter) => this.#connected(sentAfter),
        disconnected: () => this.#enter('suspended'),
        expired: () => this.#serverEnded(),
        authenticationFailed: () =>
          this.#serverEnded(
            new ConnectorError('NO_AUTH', 'ZooKeeper rejects the credentials in zookeeper.auth.'),
          ),
        loginRequired: () => this.#serverEnded(loginRequired(options)),
        // An open session keeps trying for as long as it may be alive.
        refused: () => {
          if (this.#id === '') this.#enter('closed', refusal(this.#client.failures));
        },
        watchFired: (path) => this.#notify(() => this.#options.onWatch(path)),
      },
    });
    this.#heartbeat = new ZookeeperHeartbeat({
      client: this.#client,
      logger,
      renew: (from) => this.#renewLease(from),
    });
    this.#requests = new SessionRequests({
      client: this.#client,
      accessOf: options.accessOf ?? (() => 'open'),
      ready: (path, deadline) => this.#ready(path, deadline),
      finalError: (path) => this.#finalError(path),
    });
  }

  /**
   * Opens a session. If it rejects, it leaves nothing behind, except that after a failed login the server keeps an
   * empty session until its timeout.
   *
   * @param last - the session that this one replaces. When this resolves, a server has ended the old session, if
   *   possible. When this rejects, the old session continues as before.
   */
  static async open(options: SessionOptions, last?: ZookeeperSession | null): Promise<ZookeeperSession> {
    const session = new ZookeeperSession(options);
    try {
      await session.#open();
      if (last) await last.#endAt(session.#client.server);
      session.#isOpen = true;
      return session;
    } catch (error) {
      await session.#abandon();
      throw error;
    }
  }

  /** In ZooKeeper's notation, hex with `0x`. Equal to `ephemeralOwner` of this session's nodes. */
  get id(): string {
    return this.#id;
  }

  /** Negotiated with the server. */
  get timeoutMs(): number {
    return this.#client.timeoutMs;
  }

  get state(): SessionState {
    if (isFinal(this.#state)) return this.#state;
    // The clocks decide, even if the timer is late and the loss has not been reported yet.
    if (this.#isLeaseOver()) return 'lost';
    return this.isValid ? this.#state : 'suspended';
  }

  /**
   * When the lease expires, by `performance.now()` and unless the wall clock says less; 0 if it is over.
   */
  get validUntilMs(): number {
    return this.lease.validUntilMs;
  }

  /** Why the session is over; null while it may be alive. */
  get error(): ConnectorError | null {
    this.#loseIfLeaseOver();
    return this.#reason ?? null;
  }

  get isValid(): boolean {
    return this.lease.isValid;
  }

  /** Sets the node that heartbeats check. At first it is `/`. */
  setHeartbeatPath(path: string): void {
    this.#heartbeat.heartbeatPath = path;
  }

  /** Returns null if the node does not exist. The watch is set in both cases. */
  exists(path: string, { watch = false }: WatchOption = {}): Promise<ZnodeStat | null> {
    return this.#requests.exists(path, watch);
  }

  /** Returns null if the node does not exist. Then the watch waits for its creation. */
  read(path: string, { watch = false }: WatchOption = {}): Promise<Znode | null> {
    return this.#requests.read(path, watch);
  }

  /**
   * The names of the children, in any order. Returns null if the node does not exist. Then the watch waits for its
   * creation.
   */
  children(path: string, { watch = false }: WatchOption = {}): Promise<string[] | null> {
    return this.#requests.children(path, watch);
  }

  /** Returns `created` only if this session has created the node with this data. */
  create(path: string, data: Buffer | null, kind: ZnodeKind): Promise<'created' | 'exists' | 'no-parent'> {
    return this.#requests.create(path, data, kind);
  }

  /**
   * Creates missing parents as persistent nodes without data.
   *
   * @param check - rejects if the node is no longer wanted. Called before each request for the node itself.
   */
  createWithParents(
    path: string,
    data: Buffer | null,
    kind: ZnodeKind,
    check?: () => Promise<void>,
  ): Promise<'created' | 'exists'> {
    return this.#requests.createWithParents(path, data, kind, check);
  }

  /**
   * Writes the node, whatever its version is.
   *
   * @param check - rejects if the write is no longer wanted. Called after each wait for a connection.
   */
  write(path: string, data: Buffer, check?: () => Promise<void>): Promise<'written' | 'absent'> {
    return this.#requests.write(path, data, check);
  }

  /** Writes the node if it has this version. After a lost response, `changed` may be the result of this very write. */
  replace(path: string, data: Buffer, version: number): Promise<'written' | 'absent' | 'changed'> {
    return this.#requests.replace(path, data, version);
  }

  /** Deletes the node. Returns `changed` if `version` is given and the node has another one. */
  remove(path: string, version?: number): Promise<'removed' | 'absent' | 'changed'> {
    return this.#requests.remove(path, version);
  }

  /**
   * Deletes an ephemeral node of this session and creates it again, in one transaction. Unlike a write, this fires the
   * watches on its parent's children, and yet nobody finds the node missing. Returns `absent` if the node is missing or
   * is not this session's.
   */
  recreate(path: string, data: Buffer): Promise<'recreated' | 'absent'> {
    return this.#requests.recreate(path, data);
  }

  /**
   * Rejects all requests from now on. The client continues until a server has ended the session, `close` is called, or
   * the next session is opened.
   */
  end(): void {
    this.#enter('closed', new ConnectorError('CONNECTOR_CLOSED', 'The connector is closed.'));
    this.#ending ??= this.#client.closeSession();
  }

  /**
   * Ends the session on the server, if one can be reached within 2 seconds. Always resolves, and leaves no socket or
   * timer behind.
   */
  close(): Promise<void> {
    return this.#endWithin(CLOSE_TIMEOUT_MS);
  }

  async #open(): Promise<void> {
    const { signal, connectionTimeoutMs } = this.#options;
    const deadline = new Deadline(connectionTimeoutMs);
    const closed = new ConnectorError(
      'CONNECTOR_CLOSED',
      'The connector was closed while it connected to ZooKeeper.',
    );
    if (signal?.aborted) throw closed;
    const abort = (): void => this.#enter('closed', closed);
    signal?.addEventListener('abort', abort, { once: true });
    try {
      this.#client.connect();
      if ((await this.#requests.exists('/', false, deadline)) === null) throw chrootMissing(this.#options);
    } catch (error) {
      // Newer servers refuse `exists` without the right to read. The chroot is there, and nodes below it may be open.
      if (ConnectorError.is(error) && failureCode(error.cause) === 'NO_AUTH') return;
      const { server, failures } = this.#client;
      if (server) failures.addUnfinished(server);
      throw openError(error, this.#options, failures);
    } finally {
      signal?.removeEventListener('abort', abort);
    }
  }

  async #abandon(): Promise<void> {
    if (!this.#client.isConnected) this.#client.giveUp();
    await this.#endWithin(ABANDON_TIMEOUT_MS);
  }

  /** The only place that changes the state. */
  #enter(next: SessionState, reason?: ConnectorError): void {
    if (isFinal(this.#state) || next === this.#state) return;
    const previous = this.#state;
    this.#state = next;
    switch (next) {
      case 'connected':
        this.#heartbeat.start();
        break;
      case 'suspended':
        this.#heartbeat.stop();
        break;
      case 'lost':
      case 'closed':
        this.#reason = reason;
        this.lease.end();
        this.#heartbeat.stop();
        this.#client.failRequests();
        break;
    }
    this.#options.logger.info('ZooKeeper session', {
      sessionId: this.#id,
      state: next,
      previous,
      ...(reason && { reason: reason.message }),
    });
    if (this.#isOpen) this.#notify(() => this.#options.onState(next));
  }

  #connected(sentAfter: Moment): void {
    if (isFinal(this.#state)) return;
    // Continue a session only if it is still alive by our own clock.
    if (this.#loseIfLeaseOver()) return;
    this.#id = this.#client.sessionId;
    this.connection += 1;
    // To open a session or move it to another connection, a server asks the leader, which restarts the session's clock.
    this.lease.extend(sentAfter, this.timeoutMs);
    this.#enter('connected');
  }

  #renewLease(from: Moment): void {
    if (!isFinal(this.#state) && !this.#loseIfLeaseOver()) this.lease.extend(from, this.timeoutMs);
  }

  #isLeaseOver(): boolean {
    return this.#id !== '' && this.lease.isOver;
  }

  #loseIfLeaseOver(): boolean {
    if (isFinal(this.#state) || !this.#isLeaseOver()) return false;
    this.#enter('lost', sessionLost(this.#id, whyExpired(this.timeoutMs, this.lease, this.#client.failures)));
    this.#ending ??= this.#client.closeSession();
    return true;
  }

  #serverEnded(cause?: ConnectorError): void {
    const why = cause?.message.replace(/\.$/, '') ?? 'the server has ended it';
    // `open` must reject with the cause itself, because a lost session would be worth another attempt.
    this.#enter('lost', cause && !this.#isOpen ? cause : sessionLost(this.#id, why, cause));
    this.#client.giveUp();
  }

  /** Like `close`, but with a server that is known to serve clients. */
  #endAt(server: Server | undefined): Promise<void> {
    const ended = this.close();
    if (server) this.#client.prefer(server);
    return ended;
  }

  async #endWithin(timeoutMs: number): Promise<void> {
    this.end();
    const timer = setTimeout(() => this.#client.giveUp(), timeoutMs);
    await this.#ending;
    clearTimeout(timer);
  }

  async #ready(path: string, deadline: Deadline): Promise<void> {
    for (;;) {
      this.#loseIfLeaseOver();
      const finalError = this.#finalError(path);
      if (finalError) throw finalError;
      if (this.#client.isConnected && this.isValid) return;
      if (deadline.isOver) throw noConnection(path, this.#client.failures);
      if (this.#client.isConnected) await this.#untilDropped();
      else await this.#client.untilConnected(deadline);
    }
  }

  /** The clock has changed, so this connection is about to end. */
  async #untilDropped(): Promise<void> {
    this.lease.check();
    await new Promise((resolve) => setImmediate(resolve));
  }

  #finalError(path: string): ConnectorError | undefined {
    return (
      this.#reason &&
      new ConnectorError(this.#reason.code, this.#reason.message, { path, cause: this.#reason })
    );
  }

  #notify(callback: () => void): void {
    try {
      callback();
    } catch (error) {
      this.#options.logger.error('a callback of the ZooKeeper session threw an error', { error });
    }
  }
}

function isFinal(state: SessionState): state is 'lost' | 'closed' {
  return state === 'lost' || state === 'closed';
}
