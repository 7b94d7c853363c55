import { Deadline } from '../common/Deadline';
import type { Server } from '../common/HostAddresses';
import type { Logger } from '../common/logger';
import { noConnection } from './sessionErrors';
import { SessionRequests } from './sessionRequests';
import type { ZookeeperClient } from './ZookeeperClient';
import { ABSENT_PATH, IMPOSSIBLE_VERSION } from './ZookeeperHeartbeat';

/**
 * How long the last work, which is the commit after a lost session, may delay a close request. Other members may be
 * waiting for the session's znodes. In a shutdown, it gets only 1 s, which is half of the time limit for closing.
 */
export const LAST_WORK_MS = 3_000;

/** A session whose lease is over, but which a server has accepted. The ensemble refuses its writes once it has expired. */
export interface LostSession {
  readonly id: string;
  /** These requests do not wait for a connection. */
  readonly requests: Pick<SessionRequests, 'exists' | 'read' | 'children' | 'replace'>;
  /** Aborted when the time is up. No request is sent after that. */
  readonly signal: AbortSignal;
}

/** Runs before a lost session is closed. If it rejects and closing needs another connection, it runs again there. */
export type LastWork = (session: LostSession) => Promise<void>;

/** Closes a session on the server, so that its ephemeral znodes do not stay until it expires. */
export class SessionCloser {
  #client: ZookeeperClient;
  readonly #logger: Logger;
  /** Resolves when the client has closed the session or has given up. Undefined until closing starts. */
  #closing: Promise<void> | undefined;
  /** True if the client has stopped only because one server said that the session had expired. */
  #isReportedExpired = false;
  #lastWork: LastWork | undefined;
  /** Why the latest attempt at the last work has failed. Cleared when one succeeds, or when the warning is logged. */
  #failure: unknown;
  readonly #lastWorkEnds = new AbortController();

  constructor(client: ZookeeperClient, logger: Logger) {
    this.#client = client;
    this.#logger = logger;
  }

  runFirst(work: LastWork): void {
    this.#lastWork = work;
  }

  /** Starts closing in the background, without a time limit. */
  start(): void {
    this.#closing ??= this.#close();
  }

  /**
   * Waits until closing has ended, and gives up after `timeoutMs`. The second half of that time is reserved for the close
   * request. Never rejects.
   *
   * @param server - a server that has just opened another session, and so is part of a quorum
   */
  async finish(timeoutMs: number, server?: Server): Promise<void> {
    const late = (): void =>
      this.#lastWorkEnds.abort(new Error('the remaining time is needed to close the session'));
    const timers = [setTimeout(late, timeoutMs / 2), setTimeout(() => this.giveUp(), timeoutMs)];
    if (server) this.#client.prefer(server);
    await this.#closing;
    // A leader that has lost its quorum goes on serving for a while. It reports a session as expired as soon as it has
    // begun to close or expire it, although the other servers never learn of that. So ask one of the quorum, too.
    if (server && this.#isReportedExpired) {
      this.#client = this.#client.successorAt(server);
      await (this.#closing = this.#close());
    }
    this.giveUp();
    for (const timer of timers) clearTimeout(timer);
    this.#warnOfFailure();
  }

  reportedExpired(): void {
    this.#logger.debug('a ZooKeeper server reports the session as expired', {
      sessionId: this.#client.sessionId,
      ...this.#client.server,
    });
    this.#isReportedExpired = true;
    this.#client.giveUp();
  }

  giveUp(): void {
    this.#isReportedExpired = false;
    this.#client.giveUp();
  }

  #close(): Promise<void> {
    return this.#client.closeSession(() => this.#runLastWork());
  }

  async #runLastWork(): Promise<void> {
    const [work, client] = [this.#lastWork, this.#client];
    if (work === undefined) return;
    const { sessionId } = client;
    try {
      await new Deadline(LAST_WORK_MS, this.#lastWorkEnds.signal).run(async (signal) => {
        const requests = requestsUntil(signal, client);
        // The server may be behind. A write that is sure to fail still passes the leader, so later reads are up to date.
        await requests.replace(ABSENT_PATH, Buffer.alloc(0), IMPOSSIBLE_VERSION);
        await work({ id: sessionId, requests, signal });
      });
      this.#lastWork = this.#failure = undefined;
    } catch (error) {
      this.#failure = error;
      this.#logger.info('an attempt to commit through the lost session has failed', { sessionId, error });
    }
  }

  #warnOfFailure(): void {
    if (this.#failure === undefined) return;
    this.#logger.warn(
      'the commit through the lost session has failed, so work since the last commit may be repeated',
      { sessionId: this.#client.sessionId, error: this.#failure },
    );
    this.#failure = undefined;
  }
}

function requestsUntil(signal: AbortSignal, client: ZookeeperClient): SessionRequests {
  return new SessionRequests({
    client,
    accessOf: () => 'open',
    ready: (path) =>
      client.isConnected && !signal.aborted
        ? Promise.resolve()
        : Promise.reject(noConnection(path, client.failures)),
    finalError: () => undefined,
  });
}
