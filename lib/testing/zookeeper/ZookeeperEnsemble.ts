import type { EmbeddedNetwork } from '../network/EmbeddedNetwork';
import type { PlannedFailure } from '../util/PlannedFailures';
import { Database } from './database/Database';
import type { RecordedOperation } from './database/OperationLog';
import { LocalSession } from './LocalSession';
import type { ZookeeperRelease } from './protocol/ZookeeperRelease';
import { FailurePlan, type OperationFailure } from './requests/FailurePlan';
import { EnsembleServer, type TimeLimits } from './server/EnsembleServer';
import { Quorum } from './server/Quorum';
import type { Session } from './sessions/Session';
import { SessionIds, sessionIdText } from './sessions/SessionIds';

const DEFAULT_TICK_TIME_MS = 2_000;

/** Real ZooKeeper's default limits for session timeouts, in ticks. */
const MIN_SESSION_TICKS = 2;
const MAX_SESSION_TICKS = 20;

export interface ZookeeperEnsembleOptions {
  readonly network: EmbeddedNetwork;
  readonly release: ZookeeperRelease;
  /** The number of servers in the ensemble. Default 1. */
  readonly servers?: number;
  /** The length of a tick. Session expiry times are rounded up to a multiple of this value. Default 2000. */
  readonly tickTimeMs?: number;
  /** The shortest session timeout that a client can negotiate. Default: twice `tickTimeMs`. */
  readonly minSessionTimeoutMs?: number;
  /** The longest session timeout that a client can negotiate. Default: 20 times `tickTimeMs`. */
  readonly maxSessionTimeoutMs?: number;
}

/** An open ZooKeeper session. */
export interface EmbeddedSession {
  /** The session id in hexadecimal, such as "0x15c0ffee". */
  readonly id: string;
  /** The negotiated session timeout. It is Infinity for the embedded brokers' own sessions, which never time out. */
  readonly timeoutMs: number;
  /** The full paths of the session's ephemeral znodes, including the chroot. */
  readonly ephemerals: readonly string[];
  /** True if a client is connected to the session. Always true for the embedded brokers' own sessions. */
  readonly isConnected: boolean;
}

/** An in-process ZooKeeper ensemble. Its servers share one data tree, and tests can stop them or inject errors. */
export class ZookeeperEnsemble {
  readonly #database: Database;
  readonly #quorum: Quorum;
  readonly #servers: readonly EnsembleServer[];
  readonly #failures = new FailurePlan();
  /** Generates the ids of in-process sessions, which do not belong to any server. */
  readonly #localIds: SessionIds;

  constructor(options: ZookeeperEnsembleOptions) {
    const { network, release, servers = 1, tickTimeMs = DEFAULT_TICK_TIME_MS } = options;
    const limits: TimeLimits = {
      tickTimeMs,
      minSessionTimeoutMs: options.minSessionTimeoutMs ?? MIN_SESSION_TICKS * tickTimeMs,
      maxSessionTimeoutMs: options.maxSessionTimeoutMs ?? MAX_SESSION_TICKS * tickTimeMs,
    };
    const database = new Database(release, tickTimeMs);
    this.#database = database;
    this.#localIds = new SessionIds(release, servers + 1);
    this.#quorum = new Quorum(servers);
    const shared = { database, failures: this.#failures, network, limits, quorum: this.#quorum };
    this.#servers = Array.from({ length: servers }, (_, index) => {
      return new EnsembleServer({ ...shared, number: index + 1 });
    });
  }

  /** The addresses of the servers. Their ports are 0 until `start` has resolved. */
  get servers(): readonly { readonly host: string; readonly port: number }[] {
    return this.#servers.map(({ address }) => address);
  }

  /** The writes that clients and in-process sessions have requested, oldest first, including writes that failed. */
  get operations(): readonly RecordedOperation[] {
    return this.#database.operations.all;
  }

  async start(): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.start()));
    this.#elect();
  }

  /** Stops all servers and resets their connections. */
  async stop(): Promise<void> {
    const stopped = Promise.all(this.#servers.map((server) => server.close()));
    this.#elect();
    await stopped;
  }

  /**
   * Starts a server, and resolves when it is running. Does nothing if it is already running or starting.
   * @param number - the server's number, starting at 1
   * @throws Error if the port is in use, or if the server is stopped during the start
   */
  async startServer(number: number): Promise<void> {
    try {
      await this.#server(number).start();
    } finally {
      // Re-run the leader election even if the start failed. A server already counts as running while it is starting.
      // An election during that time may therefore have made this server the leader, or counted it towards the quorum.
      this.#elect();
    }
  }

  /**
   * Stops a server and disconnects its clients. If it was the leader, or if the remaining servers have no quorum, the
   * clients of all other servers are disconnected too. Without a quorum, no server accepts requests.
   * @param number - the server's number, starting at 1
   */
  async stopServer(number: number): Promise<void> {
    const stopped = this.#server(number).stop();
    this.#elect();
    await stopped;
  }

  /**
   * Opens an in-process session, which works even while the servers are stopped.
   * @param chroot - the path that is prepended to all paths, such as "/kafka", or "" for none
   */
  openSession(chroot: string): LocalSession {
    const session = this.#database.openSession(this.#localIds.next(), Infinity, 0);
    return new LocalSession(this.#database, session, chroot);
  }

  sessions(): readonly EmbeddedSession[] {
    const { sessions, tree } = this.#database;
    return sessions.all.map(({ id, idText, timeoutMs, connections }) => ({
      id: idText,
      timeoutMs,
      ephemerals: tree.ephemerals.get(id)?.values() ?? [],
      isConnected: timeoutMs === Infinity || connections.size > 0,
    }));
  }

  /**
   * Expires a session as if it had timed out. Its ephemeral znodes are deleted, and its client learns of the expiry
   * when it reconnects.
   * @throws Error for an unknown session
   */
  expireSession(id: string): void {
    this.#database.closeSession(this.#session(id));
    this.#database.changes.notify();
  }

  /**
   * Resets the connection of a session. The session stays open.
   *
   * @throws Error for an unknown session, or if it has no connection
   */
  dropConnection(id: string): void {
    const { connections } = this.#session(id);
    if (connections.size === 0) throw new Error(`Session ${id} has no connection`);
    for (const connection of [...connections]) connection.reset();
  }

  /** Makes the next matching client requests fail. The brokers' in-process sessions are not affected. */
  failNext(failure: OperationFailure): PlannedFailure {
    return this.#failures.add(failure);
  }

  /** Cancels all remaining failures that were set up with `failNext`. */
  clearFailures(): void {
    this.#failures.clear();
  }

  /** Returns the data of a znode and all its descendants as text, keyed by path. */
  tree(path = '/'): Map<string, string> {
    const nodes = this.#database.tree.walk(path);
    return new Map([...nodes].map(([at, { data }]) => [at, data?.toString() ?? '']));
  }

  /**
   * Re-runs the leader election, and disconnects all clients if the leader was lost. Must be called whenever a server
   * has started or stopped.
   */
  #elect(): void {
    const running = this.#running();
    const { hasLostLeader, hasNewLeader } = this.#quorum.elect(running.map(({ number }) => number));
    if (hasLostLeader) {
      this.#database.sessions.pause();
      for (const server of running) server.closeConnections();
    }
    if (!hasNewLeader) return;
    if (this.#quorum.size > 1) this.#database.beginEpoch();
    this.#database.sessions.resume();
  }

  #running(): readonly EnsembleServer[] {
    return this.#servers.filter(({ isRunning }) => isRunning);
  }

  #server(number: number): EnsembleServer {
    const server = this.#servers[number - 1];
    if (server === undefined)
      throw new RangeError(`Unknown ZooKeeper server ${number}. Servers: 1 to ${this.#servers.length}`);
    return server;
  }

  #session(id: string): Session {
    const session = this.#database.sessions.get(BigInt(id));
    if (session === undefined) throw new Error(`Unknown session ${sessionIdText(BigInt(id))}`);
    return session;
  }
}
