import type { AuthIds } from '../acl/AuthIds';
import type { Database, MultiOutcome } from '../database/Database';
import type { JuteReader } from '../protocol/JuteReader';
import type { JuteWriter } from '../protocol/JuteWriter';
import { ZookeeperError } from '../protocol/ZookeeperError';
import type { Session, SessionConnection } from '../sessions/Session';
import type { TxnResult } from '../tree/DataTree';
import type { Author, WriteRequest } from '../tree/Transaction';
import type { Watches } from '../watches/Watches';
import type { Watcher } from '../watches/WatchTable';
import type { FailurePlan, OperationName } from './FailurePlan';

/**
 * Tells the server what to send after a request handler has run:
 * - `complete`: the response that the handler wrote.
 * - `cutOff`: the partial response that the handler wrote, with MARSHALLING_ERROR in the header.
 * - `none`: no response.
 */
export type Outcome = 'complete' | 'cutOff' | 'none';

/** Reads a request, executes it, and writes the body of the response. */
export type Handler = (request: JuteReader, context: RequestContext, response: JuteWriter) => Outcome;

export interface RequestContextParts {
  readonly database: Database;
  readonly failures: FailurePlan;
  /** The watches of the server that received the request. */
  readonly watches: Watches;
  readonly connection: Watcher & SessionConnection;
  readonly session: Session;
  readonly authIds: AuthIds;
}

/** Gives a request handler access to the client's session and the server's state. */
export class RequestContext {
  readonly database: Database;
  readonly watches: Watches;
  readonly connection: Watcher & SessionConnection;
  readonly session: Session;
  readonly #failures: FailurePlan;
  readonly #authIds: AuthIds;

  constructor(parts: RequestContextParts) {
    this.database = parts.database;
    this.watches = parts.watches;
    this.connection = parts.connection;
    this.session = parts.session;
    this.#failures = parts.failures;
    this.#authIds = parts.authIds;
  }

  /** True if the client has moved its session to another server. */
  get hasMoved(): boolean {
    return this.session.server !== this.connection.serverNumber;
  }

  get author(): Author {
    return { sessionId: this.session.id, ids: this.#authIds.list(), hasMoved: this.hasMoved };
  }

  /** Throws a ZookeeperError if a test has scheduled a failure that matches this request. */
  mayFail(operation: OperationName, ...paths: readonly string[]): void {
    if (this.#failures.isEmpty) return;
    const code = this.#failures.take(operation, paths);
    if (code !== null) throw new ZookeeperError(code, 'planned failure');
  }

  /**
   * Parses a write request by calling `read`. If parsing fails, this method allocates a zxid and then rethrows the
   * error, because every write uses up a zxid, even a malformed one.
   */
  parseWrite<T>(read: () => T): T {
    try {
      return read();
    } catch (error) {
      this.database.takeZxid();
      throw error;
    }
  }

  write(request: WriteRequest): TxnResult {
    return this.database.write(this.author, request, this.#failures.take(request.type, [request.path]));
  }

  writeAll(requests: readonly WriteRequest[]): MultiOutcome {
    const paths = requests.map(({ path }) => path);
    return this.database.writeAll(this.author, requests, this.#failures.take('multi', paths));
  }
}
