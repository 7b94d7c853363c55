import {
  ACL,
  createClient,
  CreateMode,
  Exception,
  Id,
  Permission,
  type Client,
  type Event,
  type Stat,
} from 'node-zookeeper-client';

import type { Deadline } from '../common/Deadline';
import { errorText } from '../common/errorText';
import type { Server } from '../common/HostAddresses';
import type { Logger } from '../common/logger';
import { ResponseTimer } from '../common/ResponseTimer';
import type { Network } from '../common/socketFactory';
import { parseConnectString } from './connectString';
import { PendingRequests, type Callback } from './PendingRequests';
import { ServerAttempts } from './ServerAttempts';
import type { ServerFailures } from './ServerFailures';
import {
  clearUnsent,
  resetZxidAndWatches,
  guardSocketData,
  guardWatchEvents,
  takeExcessWatches,
  tolerateUnknownCodes,
  type ConnectionManager,
} from './sessionGuards';
import {
  codeOfResponse,
  sessionIdText,
  ZookeeperFailure,
  type ClientEvents,
  type Credentials,
  type FailureCode,
  type Znode,
  type ZnodeAccess,
  type ZnodeKind,
  type ZnodeStat,
  type ZookeeperSecurity,
} from './sessionTypes';

/** The values of the connection manager's `state` event that matter here. */
const STATE = { disconnected: 0, connected: 2, closed: -2, expired: -3, authenticationFailed: -4 } as const;

const EMPTY = Buffer.alloc(0);

/**
 * The pause between two rounds of attempts at all servers, so that each is tried more than once a second.
 */
const MAX_PAUSE_MS = 400;

/**
 * How long to wait for the response when a session is closed. Then the connection is cut, and the next one shows
 * whether the session is closed.
 */
const CLOSE_RESPONSE_TIMEOUT_MS = 1_000;

const ACLS: Readonly<Record<ZnodeAccess, ACL[]>> = {
  open: [new ACL(Permission.ALL, new Id('world', 'anyone'))],
  // What Kafka uses with `zookeeper.set.acl`: all rights for the identities of this session, reading for everyone.
  creator: [new ACL(Permission.ALL, new Id('auth', '')), new ACL(Permission.READ, new Id('world', 'anyone'))],
};

/** The types of the results of a deletion and a creation. */
const RECREATE_RESULTS = '2,1';

/** As with a lost connection, it is unknown whether the transaction was made. */
const WRONG_RESULTS = { code: -4, message: 'the response does not fit the transaction' };

export interface ZookeeperClientOptions extends Network {
  /** `h1:2181,h2:2181` */
  readonly servers: string;
  readonly chroot: string;
  readonly sessionTimeoutMs: number;
  /** The time from the start of a connection attempt to the server's response. Then the next server is tried. */
  readonly attemptTimeoutMs: number;
  readonly credentials: Credentials | undefined;
  readonly security: ZookeeperSecurity;
  readonly logger: Logger;
  readonly events: ClientEvents;
}

/**
 * Makes a client of node-zookeeper-client safe: promises with deadlines, failures as codes, no exceptions in socket
 * handlers, connection attempts that end, and a way to abandon the client. It handles connections and requests, but
 * does not decide what they mean for the session. This is the only file that imports the package.
 */
export class ZookeeperClient {
  readonly #client: Client;
  readonly #connections: ConnectionManager;
  readonly #options: ZookeeperClientOptions;
  readonly #pending = new PendingRequests((code) => this.#requestFailed(code));
  /** Called with true at the next connection, or with false if they will not get one. */
  readonly #waiting = new Set<(connected: boolean) => void>();
  /** The same function for all paths, so that a path never has two watchers. */
  readonly #watcher = (event: Event): void => this.#fired(event.path);
  /** Watches that were too many to be sent again. Reported as fired at the next connection. */
  #droppedWatches: string[] = [];
  #connected = false;
  readonly #attempts: ServerAttempts;
  readonly #forgetConnection: () => void;
  /** Set while the session is being closed on the server. Must be called when the connection has ended. */
  #closed: (() => void) | undefined;
  #hasCloseResponse = false;
  #givenUp = false;

  constructor(options: ZookeeperClientOptions) {
    this.#options = options;
    tolerateUnknownCodes(Exception);
    this.#client = createClient(options.servers + options.chroot, {
      sessionTimeout: options.sessionTimeoutMs,
      retries: 0,
    });
    this.#connections = (
      this.#client as unknown as { connectionManager: ConnectionManager }
    ).connectionManager;
    // Before any request, so that the package sends them first on each new connection.
    const { credentials, attemptTimeoutMs, sessionTimeoutMs, logger } = options;
    if (credentials) this.#client.addAuthInfo(credentials.scheme, credentials.auth);
    this.#attempts = new ServerAttempts({
      connections: this.#connections,
      servers: parseConnectString(options.servers).servers,
      security: options.security,
      socketFactory: options.socketFactory,
      addresses: options.addresses,
      attemptTimeoutMs,
      logger,
      pauseMs: Math.min(MAX_PAUSE_MS, sessionTimeoutMs / 20),
    });
    this.#forgetConnection = guardSocketData(this.#connections, {
      requestedTimeoutMs: sessionTimeoutMs,
      accepted: (timeoutMs, proceed) => this.#attempts.logIn(timeoutMs, proceed),
      frameRead: (error) => {
        this.#noteCloseResponse();
        // Checked here, because it may be the response to a request that the package has made by itself.
        if (codeOfResponse(error) === 'LOGIN_REQUIRED') options.events.loginRequired();
      },
      watchesRefused: (paths) => {
        for (const path of paths) this.#fired(path);
      },
      invalidResponse: (error) => {
        logger.warn('invalid response from the ZooKeeper server', { error });
        this.#attempts.failed({
          why: `its response does not follow ZooKeeper's protocol (${errorText(error)})`,
        });
        this.dropConnection();
      },
      suspiciousTimeout: (timeoutMs) => {
        this.#attempts.failed({ why: `it grants a session timeout of ${timeoutMs} ms` });
        this.dropConnection();
      },
    });
    guardWatchEvents(this.#connections, (path) => this.#fired(path));
    this.#connections.on('state', (state: number) => this.#onState(state));
  }

  get isConnected(): boolean {
    return this.#connected;
  }

  /** The negotiated timeout, once connected. */
  get timeoutMs(): number {
    return this.#client.getSessionTimeout();
  }

  get sessionId(): string {
    return sessionIdText(this.#client.getSessionId());
  }

  /** The reasons why servers did not open a session, since the last connection. */
  get failures(): ServerFailures {
    return this.#attempts.failures;
  }

  /** The server of the current connection. */
  get server(): Server | undefined {
    return this.#attempts.server;
  }

  connect(): void {
    this.#client.connect();
  }

  /** This server is known to serve clients. If there is no connection, it is tried at once. */
  prefer(server: Server): void {
    if (!this.#connected && !this.#givenUp) this.#attempts.prefer(server);
  }

  /**
   * Resolves with true at once or with the next connection; with false at the deadline, or when `failRequests` or
   * `giveUp` ends the wait.
   */
  untilConnected(deadline?: Deadline): Promise<boolean> {
    if (this.#connected || this.#givenUp) return Promise.resolve(this.#connected);
    return new Promise((resolve) => {
      const settle = (connected: boolean): void => {
        endWait?.();
        this.#waiting.delete(settle);
        resolve(connected);
      };
      const endWait = deadline?.watch(() => settle(false));
      this.#waiting.add(settle);
    });
  }

  exists(path: string, watch: boolean, deadline: Deadline): Promise<ZnodeStat | null> {
    return this.#request<Stat | null>(deadline, (callback) =>
      watch ? this.#client.exists(path, this.#watcher, callback) : this.#client.exists(path, callback),
    ).then((stat) => (stat ? statOf(stat) : null));
  }

  read(path: string, watch: boolean, deadline: Deadline): Promise<Znode> {
    return this.#request<Znode>(deadline, (callback) => {
      const onData = (error: unknown, data: Buffer | undefined, stat: Stat): void =>
        error ? callback(error) : callback(null, { data: data ?? EMPTY, ...statOf(stat) });
      if (watch) this.#client.getData(path, this.#watcher, onData);
      else this.#client.getData(path, onData);
    });
  }

  children(path: string, watch: boolean, deadline: Deadline): Promise<string[]> {
    return this.#request<string[] | undefined>(deadline, (callback) =>
      watch
        ? this.#client.getChildren(path, this.#watcher, callback)
        : this.#client.getChildren(path, callback),
    ).then((children) => children ?? []);
  }

  create(
    path: string,
    data: Buffer | null,
    kind: ZnodeKind,
    access: ZnodeAccess,
    deadline: Deadline,
  ): Promise<unknown> {
    const mode = kind === 'ephemeral' ? CreateMode.EPHEMERAL : CreateMode.PERSISTENT;
    const acls = ACLS[access];
    return this.#request(deadline, (callback) =>
      data === null
        ? this.#client.create(path, acls, mode, callback)
        : this.#client.create(path, data, acls, mode, callback),
    );
  }

  write(path: string, data: Buffer, version: number, deadline: Deadline): Promise<unknown> {
    return this.#request(deadline, (callback) => this.#client.setData(path, data, version, callback));
  }

  remove(path: string, version: number, deadline: Deadline): Promise<unknown> {
    return this.#request(deadline, (callback) => this.#client.remove(path, version, callback));
  }

  /** A transaction that deletes a node, whatever its version is, and creates an ephemeral one in its place. */
  recreate(path: string, data: Buffer, access: ZnodeAccess, deadline: Deadline): Promise<unknown> {
    return this.#request(deadline, (callback) =>
      this.#client
        .transaction()
        .remove(path, -1)
        .create(path, data, ACLS[access], CreateMode.EPHEMERAL)
        .commit((error, results: readonly { readonly type: number }[]) => {
          // The package takes any results without an error for a success, even none.
          const isWrong = !error && results.map(({ type }) => type).join() !== RECREATE_RESULTS;
          callback(isWrong ? WRONG_RESULTS : error);
        }),
    );
  }

  /** A transaction that only checks a node. The leader of the ensemble must process it. */
  check(path: string, deadline: Deadline): Promise<unknown> {
    return this.#request(deadline, (callback) => this.#client.transaction().check(path, -1).commit(callback));
  }

  /** Cuts the current connection. The session stays alive, and the next server is tried. */
  dropConnection(): void {
    this.#connections.socket?.destroy();
  }

  /** Fails all pending requests and ends all waits for a connection. The client continues. */
  failRequests(): void {
    const failure = new ZookeeperFailure('CONNECTION_LOSS', 'the connection to ZooKeeper is lost');
    this.#pending.failAll(failure);
    for (const settle of [...this.#waiting]) settle(false);
  }

  /**
   * Closes the session on the server, as soon as there is a connection, and then abandons the client. Ends only this
   * way, or by `giveUp`. Without a connection, closing would not reach the server, and before the first connection it
   * can crash the package. Never rejects.
   */
  async closeSession(): Promise<void> {
    this.#attempts.limitLogins();
    for (;;) {
      if (!this.#connected) resetZxidAndWatches(this.#connections);
      if (!(await this.untilConnected())) break;
      if (await this.#closeOnce()) break;
      // The package does not reconnect by itself after an interrupted close.
      this.#client.connect();
    }
    this.giveUp();
  }

  /** Abandons the session: no more attempts, sockets, timers or events. */
  giveUp(): void {
    if (this.#givenUp) return;
    this.#givenUp = true;
    this.#connected = false;
    this.#connections.removeAllListeners('state');
    this.#attempts.stop();
    const { socket } = this.#connections;
    // The package reconnects in its 'close' listener. The 'error' listener must stay.
    for (const event of ['data', 'drain', 'close']) socket?.removeAllListeners(event);
    socket?.destroy();
    this.failRequests();
    this.#closed?.();
  }

  #request<T>(deadline: Deadline, start: (callback: Callback<T>) => void): Promise<T> {
    if (!this.#connected)
      return Promise.reject(new ZookeeperFailure('NOT_CONNECTED', 'not connected to ZooKeeper'));
    // The package writes each request by itself. A rebalance sends hundreds, which then take one system call.
    const { socket } = this.#connections;
    if (socket?.writableCorked === 0) {
      socket.cork();
      process.nextTick(() => socket.uncork());
    }
    return this.#pending.send(deadline, start);
  }

  #requestFailed(code: FailureCode): void {
    if (code === 'SESSION_EXPIRED') this.#options.events.expired();
    // The session belongs to another connection now, or the server reports this connection as lost. A new one can take
    // the session back.
    if (code === 'SESSION_MOVED' || code === 'CONNECTION_LOSS') this.dropConnection();
  }

  /** Returns false if the connection broke before the response. */
  async #closeOnce(): Promise<boolean> {
    const timer = new ResponseTimer(CLOSE_RESPONSE_TIMEOUT_MS, () => this.dropConnection());
    await new Promise<void>((resolve) => {
      this.#hasCloseResponse = false;
      this.#closed = resolve;
      this.#client.close();
    });
    timer.clear();
    this.#closed = undefined;
    return this.#hasCloseResponse || this.#givenUp;
  }

  /** The close request is the last one, so its response leaves no pending request. */
  #noteCloseResponse(): void {
    const { packetQueue, pendingQueue } = this.#connections;
    if (this.#closed && packetQueue.queue.length === 0 && pendingQueue.length === 0)
      this.#hasCloseResponse = true;
  }

  #onState(state: number): void {
    const { events } = this.#options;
    switch (state) {
      case STATE.connected:
        this.#attempts.succeeded();
        this.#connected = true;
        events.connected(this.#attempts.started);
        for (const path of this.#droppedWatches.splice(0)) this.#fired(path);
        for (const settle of [...this.#waiting]) settle(true);
        break;
      case STATE.disconnected: {
        const wasConnected = this.#connected;
        this.#connected = false;
        this.#attempts.disconnected(wasConnected);
        this.#forgetConnection();
        clearUnsent(this.#connections);
        this.#droppedWatches = this.#droppedWatches.concat(
          takeExcessWatches(this.#connections, this.#options.chroot),
        );
        if (this.failures.isRefusedByAll) events.refused();
        if (!wasConnected) break;
        this.#pending.failAll(
          new ZookeeperFailure('CONNECTION_LOSS', 'the connection to ZooKeeper was lost before the response'),
        );
        events.disconnected();
        break;
      }
      case STATE.closed:
        this.#closed?.();
        break;
      case STATE.expired:
        events.expired();
        break;
      case STATE.authenticationFailed:
        events.authenticationFailed();
        break;
    }
  }

  /** Runs after the promise of the read that set the watch has resolved, and outside of the socket handler. */
  #fired(path: string): void {
    setImmediate(() => {
      if (!this.#givenUp) this.#options.events.watchFired(path);
    });
  }
}

function statOf(stat: Stat): ZnodeStat {
  return {
    createdBy: stat.czxid.readBigInt64BE(),
    createdMs: Number(stat.ctime.readBigInt64BE()),
    updatedBy: stat.mzxid.readBigInt64BE(),
    // `cversion` counts each child twice: when it is created and when it is deleted.
    childrenEver: (stat.cversion + stat.numChildren) / 2,
    childrenDeleted: (stat.cversion - stat.numChildren) / 2,
    version: stat.version,
    ephemeralOwner: sessionIdText(stat.ephemeralOwner),
  };
}
