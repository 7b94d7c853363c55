import { setMaxListeners } from 'node:events';
import type { Socket } from 'node:net';

import { backoff } from '../common/backoff';
import { errorText } from '../common/errorText';
import type { Server } from '../common/HostAddresses';
import { thisMoment, type Moment } from '../common/lease';
import type { Logger } from '../common/logger';
import { ResponseTimer } from '../common/ResponseTimer';
import { socketFrom, type Network } from '../common/socketFactory';
import { ConnectionLogin } from './ConnectionLogin';
import { probeServer } from './probeServer';
import {
  HANG_UPS,
  ServerFailures,
  socketFailure,
  type AttemptStep,
  type ServerFailure,
} from './ServerFailures';
import { openServerSocket } from './serverSocket';
import { attachSocket, replaceConnect, type ConnectionManager } from './sessionGuards';
import type { ZookeeperSecurity } from './sessionTypes';

/** How often all servers are probed while an attempt has no response. */
const PROBE_INTERVAL_MS = 700;

/** The number of logins that are tried only to close a session. */
const MAX_LOGINS_TO_CLOSE = 2;

export interface ServerAttemptsOptions extends Network {
  readonly connections: ConnectionManager;
  readonly servers: readonly Server[];
  readonly security: ZookeeperSecurity;
  /** The time from the start of an attempt to the server's response. Then the next server is tried. */
  readonly attemptTimeoutMs: number;
  /** The pause between two rounds. Each round tries every address of every server. */
  readonly pauseMs: number;
  readonly logger: Logger;
}

/** Where an attempt goes. With a socket from the user's factory, the server has no address. */
interface Route {
  readonly server: Server;
  readonly socket?: Socket;
}

/**
 * Decides which server is tried next, after which pause and for how long, and remembers why earlier attempts failed.
 * Replaces the logic of node-zookeeper-client, which cannot be cancelled, waits forever for a server that accepts
 * connections but is silent, and does not report failures.
 *
 * There is one attempt at a time, and it may take a while: a busy server may need seconds to open a session, and each
 * additional attempt would open another one. But a server that was down when the attempt started may never respond to
 * it, even when it is available again. So meanwhile all servers are probed at all their addresses, which opens no
 * session. The first one that serves clients gets a new attempt, which replaces the hanging one.
 */
export class ServerAttempts {
  /** When the current attempt started, or the one that led to the current connection. */
  started: Moment = { ms: 0, wallMs: 0 };
  /** The server of the current attempt or connection. */
  server: Server | undefined;
  readonly failures: ServerFailures;
  readonly #options: ServerAttemptsOptions;
  /** In random order, so that clients spread over the ensemble. */
  readonly #servers: readonly Server[];
  /** The index of the next server to try. */
  #next = 0;
  /** The most addresses that the name of a server has had. */
  #mostAddresses = 1;
  /** A server that is known to serve clients. The next attempt goes there, without a pause. */
  #serving: Server | undefined;
  /** The number of attempts since a lasting connection. The first round has no pauses. */
  #count = 0;
  /** The pause before the next attempt. */
  #pauseTimer: NodeJS.Timeout | undefined;
  /** The time limit of the current attempt. */
  #attemptTimer: ResponseTimer | undefined;
  /** Starts the next attempt at once. Set while there is no socket: in a pause, or while a route is being found. */
  #beginNext: (() => void) | undefined;
  /** Set while a route is being found. */
  #routing: AbortController | undefined;
  /** Probes the servers while a connection attempt is pending. */
  #probeTimer: ResponseTimer | undefined;
  #probes = new AbortController();
  /** Whether the current attempt has failed or led to a connection. */
  #isSettled = true;
  #step: AttemptStep = 'plain response';
  /** The login of the current attempt. */
  #login: ConnectionLogin | undefined;
  /** Ends only when the next one has succeeded, so that Kerberos keeps its tickets and can reconnect without the KDC. */
  #lastLogin: ConnectionLogin | undefined;
  #loginsLeft = Infinity;
  #connectedAtMs = 0;
  #stopped = false;

  constructor(options: ServerAttemptsOptions) {
    this.#options = options;
    this.#servers = shuffled(options.servers);
    this.failures = new ServerFailures(options.servers, options.logger);
    replaceConnect(options.connections, () => this.#schedule());
  }

  /** The server has accepted the session. Calls `proceed` after the login, or at once if there is none. */
  logIn(sessionTimeoutMs: number, proceed: () => void): ConnectionLogin | undefined {
    const { connections, security, attemptTimeoutMs } = this.#options;
    const { socket } = connections;
    if (!security.sasl || this.#loginsLeft === 0) proceed();
    else if (socket && this.server) {
      // Probing is over, and the login has its own deadlines.
      this.#endAttempt();
      this.#loginsLeft -= 1;
      this.#step = 'login';
      this.#login = new ConnectionLogin({
        sasl: security.sasl,
        server: this.server,
        responseTimeoutMs: attemptTimeoutMs,
        // Ends before the server closes the idle connection, which would look like a rejected login.
        tokenTimeoutMs: sessionTimeoutMs * 0.75,
        send: (request) => socket.write(request),
        succeeded: () => {
          if (!socket.destroyed) proceed();
        },
        failed: (failure) => {
          this.failed(failure);
          socket.destroy();
        },
      });
      this.#login.start();
    }
    return this.#login;
  }

  /**
   * From now on, connections only serve to close the session. Each attempt renews the session on the server, so a login
   * that keeps failing would keep its nodes forever. Without a login, a server either closes the session, or rejects
   * the request and lets the session expire.
   */
  limitLogins(): void {
    this.#loginsLeft = MAX_LOGINS_TO_CLOSE;
  }

  /** The current attempt has led to a connection. */
  succeeded(): void {
    this.#endAttempt();
    this.#isSettled = true;
    this.#lastLogin?.end();
    this.#lastLogin = this.#login;
    this.#login = undefined;
    this.failures.clear();
    if (this.server) this.#options.addresses.responded(this.server);
    this.#connectedAtMs = performance.now();
  }

  /** Records why the current attempt failed. The first reason counts. */
  failed(failure: ServerFailure): void {
    if (this.#isSettled || this.server === undefined) return;
    this.#isSettled = true;
    this.failures.add(this.server, failure);
  }

  /** There is no connection, or no longer one. The package then makes the next attempt. */
  disconnected(wasConnected: boolean): void {
    this.#endAttempt();
    this.#endLogin();
    this.failed(HANG_UPS[this.#step]);
    // A server that accepts a session only to close it at once must not be retried without a pause.
    if (wasConnected && performance.now() - this.#connectedAtMs > this.#options.pauseMs) this.#count = 0;
  }

  /**
   * This server is known to serve clients. If there is no connection, it is tried at once, instead of the current
   * attempt.
   */
  prefer(server: Server): void {
    this.#serving = server;
    if (this.#beginNext || !this.#isSettled) this.#giveUpAttempt();
  }

  /** Ends everything except the current connection. */
  stop(): void {
    this.#stopped = true;
    this.#endAttempt();
    this.#endLogin();
    this.#lastLogin?.end();
  }

  #schedule(): void {
    if (this.#stopped) return;
    const { pauseMs } = this.#options;
    const length = this.#servers.length * this.#mostAddresses;
    const isPauseDue = this.#serving === undefined && this.#count >= length && this.#count % length === 0;
    this.#beginNext = () => {
      this.#endAttempt();
      void this.#begin();
    };
    // The pause does not grow, so that a member resumes soon after an outage of any length.
    const limits = { firstMs: pauseMs, maxMs: pauseMs };
    this.#pauseTimer = setTimeout(this.#beginNext, isPauseDue ? backoff(this.#count / length, limits) : 0);
  }

  async #begin(): Promise<void> {
    const { attemptTimeoutMs, addresses, logger } = this.#options;
    // The last attempt has failed, or its connection was lost.
    if (this.server) addresses.failed(this.server);
    const isKnownToServe = this.#serving !== undefined;
    const server = this.#serving ?? this.#servers[this.#next++ % this.#servers.length];
    if (server === undefined) return;
    this.#serving = undefined;
    this.#count += 1;
    this.started = thisMoment();
    this.server = server;
    this.#isSettled = false;
    this.#attemptTimer = new ResponseTimer(attemptTimeoutMs, () => {
      const text = this.#isLookingUp
        ? "the look-up of a ZooKeeper server's name has not finished"
        : 'ZooKeeper server does not respond';
      logger.warn(text, { ...this.server, attemptTimeoutMs });
      this.#giveUpAttempt();
    });
    // If the server serves clients and still does not respond, it is slow, and another attempt would not be faster.
    if (!isKnownToServe) this.#probeTimer = this.#scheduleProbes();
    const { signal } = (this.#routing = new AbortController());
    const route = await this.#routeTo(server, signal).catch((error: unknown) => ({ why: errorText(error) }));
    if (signal.aborted) return;
    this.#routing = undefined;
    this.#beginNext = undefined;
    if ('why' in route) {
      this.failed(route);
      // As after a refused connection, the package asks for the next attempt.
      this.#options.connections.onSocketClosed();
    } else this.#connect(route);
  }

  async #routeTo(server: Server, signal: AbortSignal): Promise<Route> {
    const { socketFactory } = this.#options;
    if (socketFactory) return { server, socket: await socketFrom(socketFactory, server, signal) };
    if (server.address !== undefined) return { server };
    const [first = server] = await this.#addressesOf(server, signal);
    return { server: first };
  }

  async #addressesOf(server: Server, signal: AbortSignal): Promise<readonly Server[]> {
    const { socketFactory, addresses } = this.#options;
    if (socketFactory) return [server];
    const found = await addresses.of(server, signal);
    this.#mostAddresses = Math.max(this.#mostAddresses, found.length);
    this.failures.setAddresses(server, found);
    return found;
  }

  #connect({ server, ...route }: Route): void {
    const { connections, security } = this.#options;
    const { tls } = security;
    this.server = server;
    this.#step = tls ? 'TLS handshake' : 'plain response';
    const socket = openServerSocket(server, { tls, ...route }, () => {
      if (tls) this.#step = 'encrypted response';
      connections.onSocketConnected();
    });
    socket.on('error', (error) => {
      this.failed(socketFailure(error, this.#step));
      // A TLS error after the handshake does not close the socket.
      socket.destroy();
    });
    attachSocket(connections, socket);
  }

  get #isLookingUp(): boolean {
    return this.#routing !== undefined && !this.#options.socketFactory;
  }

  #giveUpAttempt(): void {
    const what = this.#isLookingUp ? 'the look-up of its name has not finished' : 'no response';
    this.failed({ why: `${what} within ${Math.round(performance.now() - this.started.ms)} ms` });
    if (this.#beginNext) this.#beginNext();
    else this.#options.connections.socket?.destroy();
  }

  /**
   * Each round of probes has until the next one. With TLS the interval doubles, because each probe costs the server a
   * handshake. At a fixed rate, they would keep an overloaded server from ever responding to the attempt.
   */
  #scheduleProbes(intervalMs = PROBE_INTERVAL_MS): ResponseTimer {
    return new ResponseTimer(intervalMs, () => {
      this.#probeTimer = this.#scheduleProbes(this.#options.security.tls ? 2 * intervalMs : intervalMs);
      this.#probeAll();
    });
  }

  #probeAll(): void {
    const { security, socketFactory } = this.#options;
    this.#probes.abort();
    const { signal } = (this.#probes = new AbortController());
    setMaxListeners(Infinity, signal); // one per address, which is not a leak
    const probe = async (server: Server): Promise<void> => {
      const isServing = await probeServer(server, { tls: security.tls, socketFactory }, signal);
      if (isServing && !signal.aborted) this.prefer(server);
    };
    for (const server of this.#servers) {
      // If the look-up fails, the next attempt at this server reports it.
      void this.#addressesOf(server, signal).then(
        (found) => Promise.all(found.map(probe)),
        () => undefined,
      );
    }
  }

  #endAttempt(): void {
    clearTimeout(this.#pauseTimer);
    this.#attemptTimer?.clear();
    this.#probeTimer?.clear();
    this.#routing?.abort();
    this.#probes.abort();
  }

  #endLogin(): void {
    this.#login?.end();
    this.#login = undefined;
  }
}

function shuffled<T>(items: readonly T[]): T[] {
  const result: T[] = [];
  for (const item of items) result.splice(Math.floor(Math.random() * (result.length + 1)), 0, item);
  return result;
}
