import type { EmbeddedNetwork } from '../../network/EmbeddedNetwork';
import { HOST, Listener } from '../../network/Listener';
import type { Database } from '../database/Database';
import type { FailurePlan } from '../requests/FailurePlan';
import type { Session } from '../sessions/Session';
import { passwordOf, SessionIds } from '../sessions/SessionIds';
import { Watches } from '../watches/Watches';
import { ClientConversation } from './ClientConversation';
import { respondToCommand } from './commands';
import type { ConnectRequest } from './frames';
import type { Quorum } from './Quorum';
import type { ServerCore } from './ServerCore';
import { Traffic } from './Traffic';

/** The default of ZooKeeper's jute.maxbuffer. The server closes a connection that sends a larger frame. */
const MAX_FRAME_BYTES = 0xfffff;

/** A server's tick length and its limits for session timeouts. */
export interface TimeLimits {
  readonly tickTimeMs: number;
  readonly minSessionTimeoutMs: number;
  readonly maxSessionTimeoutMs: number;
}

export interface EnsembleServerOptions {
  /** The server's number in the ensemble, starting at 1. */
  readonly number: number;
  readonly database: Database;
  readonly failures: FailurePlan;
  readonly network: EmbeddedNetwork;
  readonly limits: TimeLimits;
  readonly quorum: Quorum;
}

/** One ZooKeeper server of the ensemble, with its own port, client connections and watches. */
export class EnsembleServer implements ServerCore {
  readonly number: number;
  readonly database: Database;
  readonly failures: FailurePlan;
  readonly limits: TimeLimits;
  readonly watches = new Watches();
  readonly traffic = new Traffic();
  readonly conversations = new Set<ClientConversation>();
  readonly #options: EnsembleServerOptions;
  readonly #ids: SessionIds;
  readonly #listener: Listener;

  constructor(options: EnsembleServerOptions) {
    const { number, database, failures, limits, network } = options;
    this.#options = options;
    this.number = number;
    this.database = database;
    this.failures = failures;
    this.limits = limits;
    this.#ids = new SessionIds(database.release, number);
    database.addWatches(this.watches);
    this.#listener = new Listener(
      network,
      {
        server: 'zookeeper',
        number,
        maxFrameBytes: MAX_FRAME_BYTES,
        plainCommand: (word) => respondToCommand(word, this),
      },
      (connection) => {
        const conversation = new ClientConversation(this, connection);
        this.conversations.add(conversation);
        return conversation;
      },
    );
  }

  get address(): { readonly host: string; readonly port: number } {
    return { host: HOST, port: this.#listener.port };
  }

  get isRunning(): boolean {
    return this.#listener.isListening;
  }

  get isServing(): boolean {
    return this.#options.quorum.leader !== null;
  }

  get isLeader(): boolean {
    return this.#options.quorum.leader === this.number;
  }

  /** The server's role, as reported by four-letter commands such as `srvr`. */
  get mode(): 'standalone' | 'leader' | 'follower' {
    if (this.#options.quorum.size === 1) return 'standalone';
    return this.isLeader ? 'leader' : 'follower';
  }

  get followers(): number {
    return this.#options.quorum.followers;
  }

  async start(): Promise<void> {
    const isNew = !this.isRunning;
    await this.#listener.start();
    if (!isNew) return;
    this.#ids.restart();
    this.traffic.reset();
  }

  stop(): Promise<void> {
    return this.#listener.stop();
  }

  /** Stops the server and frees its port. */
  close(): Promise<void> {
    return this.#listener.close();
  }

  /** Closes all client connections, as a real server does when the ensemble loses its leader. */
  closeConnections(): void {
    for (const conversation of [...this.conversations]) conversation.close();
  }

  nextSessionId(): bigint {
    return this.#ids.next();
  }

  sessionFor(request: ConnectRequest): Session | null {
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = this.limits;
    const timeoutMs = Math.min(Math.max(request.timeoutMs, minSessionTimeoutMs), maxSessionTimeoutMs);
    if (request.sessionId === 0n) {
      return this.database.openSession(this.nextSessionId(), timeoutMs, this.number);
    }
    const session = this.database.sessions.get(request.sessionId);
    // The client wants to resume a session. If that session already has a connection to this server, close the old
    // connection. This happens before the password is checked, so even a wrong password closes the old connection.
    for (const connection of [...(session?.connections ?? [])]) {
      if (connection.serverNumber === this.number) connection.close();
    }
    if (session === undefined || request.password?.equals(passwordOf(session.id)) !== true) return null;
    session.timeoutMs = timeoutMs;
    session.server = this.number;
    this.database.sessions.touch(session);
    return session;
  }
}
