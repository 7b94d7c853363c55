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

/** The result of a transaction with several changes: either all were made, or none because one of them failed. */
export type MultiOutcome =
  { readonly results: readonly TxnResult[] } | { readonly failedAt: number; readonly code: ZookeeperCode };

/** Number of low bits in a transaction id that count transactions within an epoch. */
const COUNTER_BITS = 32n;

/** What all servers share: the tree, the sessions and the order of transactions. */
export class Database {
  readonly release: ZookeeperRelease;
  readonly tree: DataTree;
  readonly sessions: SessionTable;
  readonly operations = new OperationLog();
  readonly changes = new ChangeFeed();
  /** The watches of each server. */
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

  /** The id of the last transaction, even if it was refused. */
  get lastZxid(): bigint {
    return this.#lastZxid;
  }

  addWatches(watches: Watches): void {
    this.#watches.add(watches);
  }

  /** Each new leader begins a new epoch, in which it counts transactions from 1. */
  beginEpoch(): void {
    this.#nextZxid = (((this.#nextZxid >> COUNTER_BITS) + 1n) << COUNTER_BITS) + 1n;
  }

  /** Every transaction has an id, even if it is refused. */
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
   * Ends a session, deletes its ephemeral nodes and closes its connections.
   *
   * @param requester - the connection on which the client requested it; it stays open for the response
   */
  closeSession(session: Session, requester: SessionConnection | null = null): void {
    const zxid = this.takeZxid();
    this.sessions.remove(session);
    const ephemerals = this.tree.ephemerals.get(session.id);
    this.tree.forgetOwner(session.id);
    // 3.8 deletes from a copy of the set, which can have a different order.
    const paths = this.release === '3.8' ? ephemerals?.clone() : ephemerals;
    for (const path of paths?.values() ?? []) this.#announce(this.tree.delete(path, zxid), zxid);
    for (const connection of [...session.connections]) {
      if (connection !== requester) connection.close();
    }
    if (requester === null) session.onExpired?.();
  }

  /** @param refusal - the error code of a planned failure, or null */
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

  /** Makes all changes or none. For `refusal`, see `write`. */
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
      // These errors concern the whole request. 3.4 reports SESSION_MOVED as the result of one change instead.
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

/** A client that has moved to another server cannot change anything on this one. */
function prepare(request: WriteRequest, transaction: Transaction): Txn {
  if (transaction.author.hasMoved) throw new ZookeeperError('SESSION_MOVED', request.path);
  return request.prepare(transaction);
}

function partOf(request: WriteRequest, result: 'ok' | ZookeeperCode, path = request.path): RecordedPart {
  return { type: request.type, path, data: request.data?.toString() ?? null, result };
}
