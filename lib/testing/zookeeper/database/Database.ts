import { performance } from 'node:perf_hooks';

import { type ZookeeperCode, ZookeeperError } from '../protocol/ZookeeperError';
import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';
import { Session, type SessionConnection } from '../sessions/Session';
import { sessionIdText } from '../sessions/SessionIds';
import { SessionTable } from '../sessions/SessionTable';
import { DataTree, type TreeEvent, type Txn, type TxnResult } from '../tree/DataTree';
import { type Author, Transaction, type WriteRequest } from '../tree/Transaction';
import type { Watches } from '../watches/Watches';
import { ChangeFeed } from './ChangeFeed';
import { OperationLog, type RecordedPart } from './OperationLog';

/** The result of a multi: either the results of all operations, or the index and error code of the failed operation. */
export type MultiOutcome =
  { readonly results: readonly TxnResult[] } | { readonly failedAt: number; readonly code: ZookeeperCode };

/** The number of low bits of a zxid that count the transactions within an epoch. The high bits hold the epoch. */
const COUNTER_BITS = 32n;

/** The state that all servers of the ensemble share: the data tree, the sessions and the zxid counter. */
export class Database {
  readonly release: ZookeeperRelease;
  readonly tree: DataTree;
  readonly sessions: SessionTable;
  readonly operations = new OperationLog();
  readonly changes = new ChangeFeed();
  /** The watches of the ensemble, with one `Watches` object per server. */
  readonly #watches = new Set<Watches>();
  #lastZxid = 0n;
  #nextZxid = 1n;

  constructor(release: ZookeeperRelease, tickTimeMs: number) {
    this.release = release;
    this.tree = new DataTree(release);
    this.sessions = new SessionTable({
      release,
      tickTimeMs,
      expire: (session) => {
        this.closeSession(session);
        this.changes.notify();
      },
    });
  }

  /** The zxid of the most recent transaction, including failed transactions. */
  get lastZxid(): bigint {
    return this.#lastZxid;
  }

  addWatches(watches: Watches): void {
    this.#watches.add(watches);
  }

  /**
   * Starts a new epoch after a leader election: increments the epoch part of the zxid and restarts its counter at 1.
   */
  beginEpoch(): void {
    this.#nextZxid = (((this.#nextZxid >> COUNTER_BITS) + 1n) << COUNTER_BITS) + 1n;
  }

  /** Allocates the next zxid. Every transaction uses up a zxid, even if it fails. */
  takeZxid(): bigint {
    this.#lastZxid = this.#nextZxid;
    this.#nextZxid += 1n;
    return this.#lastZxid;
  }

  openSession(id: bigint, timeoutMs: number, server: number): Session {
    this.takeZxid();
    const session = new Session(id, timeoutMs, server);
    this.sessions.add(session);
    return session;
  }

  /**
   * Ends a session, deletes its ephemeral znodes and closes its connections.
   * @param requester - the connection on which the client asked to close the session, or null if the server ends the
   *   session. This connection stays open so that the response can be sent.
   */
  closeSession(session: Session, requester: SessionConnection | null = null): void {
    const zxid = this.takeZxid();
    this.sessions.remove(session);
    const ephemerals = this.tree.ephemerals.get(session.id);
    this.tree.forgetOwner(session.id);
    // Delete the ephemeral znodes in the same order as a real server. ZooKeeper 3.8 iterates over a clone of the Java
    // HashSet that holds their paths, and a clone can have a different order than the original set.
    const paths = this.release === '3.8' ? ephemerals?.clone() : ephemerals;
    for (const path of paths?.values() ?? []) this.#announce(this.tree.delete(path, zxid), zxid);
    for (const connection of [...session.connections]) {
      if (connection !== requester) connection.close();
    }
    if (requester === null) session.onExpired?.();
  }

  /**
   * Validates, records and applies a single write. Throws a ZookeeperError if the write fails.
   * @param refusal - an injected error with which the write must fail, or null
   */
  write(author: Author, request: WriteRequest, refusal: ZookeeperCode | null): TxnResult {
    const zxid = this.takeZxid();
    try {
      if (refusal !== null) throw new ZookeeperError(refusal, 'planned failure');
      const txn = prepare(request, new Transaction(this.release, this.tree, author));
      this.#record(author, zxid, partOf(request, 'ok', txn.path));
      return this.#apply(txn, zxid, Date.now());
    } catch (error) {
      if (error instanceof ZookeeperError) this.#record(author, zxid, partOf(request, error.code));
      throw error;
    }
  }

  /**
   * Executes the writes of a multi atomically.
   * @param refusal - an injected error with which the whole multi must fail, or null
   */
  writeAll(author: Author, requests: readonly WriteRequest[], refusal: ZookeeperCode | null): MultiOutcome {
    const zxid = this.takeZxid();
    const transaction = new Transaction(this.release, this.tree, author);
    const txns: Txn[] = [];
    try {
      if (refusal !== null) throw new ZookeeperError(refusal, 'planned failure');
      for (const request of requests) txns.push(prepare(request, transaction));
    } catch (error) {
      if (!(error instanceof ZookeeperError)) throw error;
      const { code } = error;
      const parts = requests.map((request, index) =>
        partOf(request, index === txns.length ? code : 'RUNTIME_INCONSISTENCY'),
      );
      this.#recordMulti(author, zxid, parts, code);
      const isMoved = code === 'SESSION_MOVED' && this.release === '3.8';
      // Most errors are returned in the multi response, as the result of the operation that failed. Three kinds of
      // errors are thrown instead, and fail the request as a whole: errors that a test has injected, MARSHALLING_ERROR,
      // and (only in ZooKeeper 3.8) SESSION_MOVED.
      if (refusal !== null || code === 'MARSHALLING_ERROR' || isMoved) throw error;
      return { failedAt: txns.length, code };
    }
    const parts = requests.map((request, index) => partOf(request, 'ok', txns[index]?.path));
    this.#recordMulti(author, zxid, parts, 'ok');
    const timeMs = Date.now();
    return { results: txns.map((txn) => this.#apply(txn, zxid, timeMs)) };
  }

  #apply(txn: Txn, zxid: bigint, timeMs: number): TxnResult {
    const event = this.tree.apply(txn, zxid, timeMs);
    const stat = this.tree.find(txn.path)?.stat() ?? null;
    if (event !== null) this.#announce(event, zxid);
    return { path: txn.path, stat };
  }

  #announce(event: TreeEvent, zxid: bigint): void {
    for (const watches of this.#watches) watches.trigger(event);
    this.changes.add({ type: event.type, path: event.path, zxid });
  }

  #recordMulti(
    author: Author,
    zxid: bigint,
    parts: readonly RecordedPart[],
    result: 'ok' | ZookeeperCode,
  ): void {
    this.#record(author, zxid, { type: 'multi', path: parts[0]?.path ?? '', data: null, result }, parts);
  }

  #record(author: Author, zxid: bigint, own: RecordedPart, parts: readonly RecordedPart[] = []): void {
    const sessionId = sessionIdText(author.sessionId);
    this.operations.add({ ...own, parts, zxid, sessionId, atMs: performance.now() });
  }
}

/** Validates a write. It fails with SESSION_MOVED if the client's session has moved to another server. */
function prepare(request: WriteRequest, transaction: Transaction): Txn {
  if (transaction.author.hasMoved) throw new ZookeeperError('SESSION_MOVED', request.path);
  return request.prepare(transaction);
}

function partOf(request: WriteRequest, result: 'ok' | ZookeeperCode, path = request.path): RecordedPart {
  return { type: request.type, path, data: request.data?.toString() ?? null, result };
}
