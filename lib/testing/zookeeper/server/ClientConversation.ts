import { performance } from 'node:perf_hooks';

import type { ClientConnection, Conversation } from '../../network/Conversation';
import { HOST } from '../../network/Listener';
import { isAllowed } from '../acl/access';
import { type AccessEntry, PERMISSION } from '../acl/AccessEntry';
import { AuthIds } from '../acl/AuthIds';
import { JuteReader } from '../protocol/JuteReader';
import { OP, operationLabel } from '../protocol/opCodes';
import { ERROR_NUMBERS, ZookeeperError } from '../protocol/ZookeeperError';
import { HANDLERS, TRANSACTIONS } from '../requests/handlers';
import { type Handler, RequestContext } from '../requests/RequestContext';
import { authenticate } from '../requests/sessionRequests';
import type { Session, SessionConnection } from '../sessions/Session';
import type { EventType, Watcher } from '../watches/WatchTable';
import {
  beginResponse,
  connectResponse,
  eventFrame,
  finishResponse,
  NO_ZXID,
  readConnectRequest,
  type ResponseHeader,
} from './frames';
import type { ServerCore } from './ServerCore';
import { Traffic } from './Traffic';

const PING_XID = -2;

/** The details of a connection's most recent request, as shown by the four-letter command `cons`. */
export interface LastOperation {
  readonly label: string;
  readonly xid: number;
  readonly zxid: bigint;
  /** The time of the response, in milliseconds since 1970. */
  readonly atMs: number;
  readonly latencyMs: number;
}

/**
 * Handles one client connection to a ZooKeeper server. It opens or resumes a session, and then processes the client's
 * requests in order.
 */
export class ClientConversation implements Conversation, Watcher, SessionConnection {
  readonly connection: ClientConnection;
  readonly traffic = new Traffic();
  readonly establishedMs = Date.now();
  /** The most recent request that got a response on this connection, or null if there has been none. */
  lastOperation: LastOperation | null = null;
  readonly #core: ServerCore;
  readonly #authIds: AuthIds;
  /** The context for request handlers, or null until the client has opened or resumed a session. */
  #context: RequestContext | null = null;
  /** True once the connection is closing or closed. Any further requests are ignored. */
  #isOver = false;

  constructor(core: ServerCore, connection: ClientConnection) {
    this.#core = core;
    this.connection = connection;
    this.#authIds = new AuthIds(core.database.release, HOST);
  }

  get serverNumber(): number {
    return this.#core.number;
  }

  get session(): Session | null {
    return this.#context?.session ?? null;
  }

  get sessionIdText(): string {
    return this.session?.idText ?? '0x0';
  }

  received(frame: Buffer): void {
    if (this.#isOver) return;
    this.traffic.received += 1;
    this.#core.traffic.received += 1;
    try {
      if (!this.#core.isServing) this.close();
      else if (this.#context === null) this.#connect(frame);
      else this.#respond(new JuteReader(frame), this.#context);
    } catch (error) {
      // Close the connection if a request cannot be parsed.
      if (!(error instanceof ZookeeperError)) throw error;
      this.close();
    }
    this.#core.database.changes.notify();
  }

  closed(): void {
    this.#leave();
    this.#core.conversations.delete(this);
  }

  notify(type: EventType, path: string, acl: readonly AccessEntry[] | null): void {
    if (this.#isOver) return;
    const isGuarded = acl !== null && this.#core.database.release === '3.8';
    if (isGuarded && !isAllowed(acl, PERMISSION.read, this.#authIds.list())) return;
    this.#send(eventFrame(type, path));
  }

  close(): void {
    if (this.#isOver) return;
    this.#leave();
    this.connection.end();
  }

  reset(): void {
    this.connection.reset();
  }

  #connect(frame: Buffer): void {
    const startMs = performance.now();
    const request = readConnectRequest(new JuteReader(frame));
    // The client has seen a newer zxid than this server has, so disconnect it to make it try another server.
    if (request.lastZxidSeen > this.#core.database.lastZxid) {
      this.close();
      return;
    }
    const session = this.#core.sessionFor(request);
    if (session !== null) this.#speakFor(session);
    this.#countSent();
    this.connection.send(connectResponse(session, request.knowsReadOnly));
    if (session === null) this.close();
    else if (request.sessionId === 0n) this.#note(OP.createSession, 0, startMs);
  }

  #speakFor(session: Session): void {
    session.connections.add(this);
    this.connection.client = session.idText;
    const { database, failures, watches } = this.#core;
    const authIds = this.#authIds;
    this.#context = new RequestContext({ database, failures, watches, authIds, session, connection: this });
  }

  #respond(request: JuteReader, context: RequestContext): void {
    const startMs = performance.now();
    const xid = request.int32();
    const op = request.int32();
    context.database.sessions.touch(context.session);
    const handler = HANDLERS[context.database.release].get(op);
    if (op === OP.auth) {
      this.#authenticate(request, xid);
    } else if (op === OP.sasl) {
      request.bytesOrNull();
      // The embedded servers do not support SASL, so respond with a null token.
      this.#send(finishResponse(beginResponse().bytes(null), { xid, zxid: 0n, error: 0 }));
    } else if (handler === undefined) {
      this.#sendHeader({ xid, zxid: NO_ZXID, error: ERROR_NUMBERS.UNIMPLEMENTED });
      this.close();
    } else if (context.hasMoved && this.#core.isLeader && !TRANSACTIONS.has(op)) {
      // The client has moved its session to another server, but has sent a read request on its old connection. Close
      // that connection. As in real ZooKeeper, only the ensemble's leader does this. A follower would answer the read.
      this.close();
    } else if (this.#handle(handler, { xid, op }, request, context)) {
      this.#note(op, xid, startMs);
      if (op === OP.closeSession) this.close();
    }
  }

  /** Runs a request handler and sends its response or error. Returns true if a response was sent. */
  #handle(
    handler: Handler,
    { xid, op }: { readonly xid: number; readonly op: number },
    request: JuteReader,
    context: RequestContext,
  ): boolean {
    let response = beginResponse();
    let error = 0;
    try {
      const outcome = handler(request, context, response);
      if (outcome === 'none') return false;
      if (outcome === 'cutOff') error = ERROR_NUMBERS.MARSHALLING_ERROR;
    } catch (failure) {
      if (!(failure instanceof ZookeeperError)) throw failure;
      if (this.#endedBy(failure)) return false;
      error = failure.number;
      response = beginResponse();
    }
    const { lastZxid } = context.database;
    this.#send(finishResponse(response, { xid: op === OP.ping ? PING_XID : xid, zxid: lastZxid, error }));
    return true;
  }

  #endedBy({ code }: ZookeeperError): boolean {
    if (code === 'CONNECTION_LOSS') this.reset();
    else if (code === 'SESSION_MOVED') this.close();
    else return false;
    return true;
  }

  #authenticate(request: JuteReader, xid: number): void {
    const isAccepted = authenticate(request, this.#authIds);
    this.#sendHeader({ xid, zxid: 0n, error: isAccepted ? 0 : ERROR_NUMBERS.AUTH_FAILED });
    if (!isAccepted) this.close();
  }

  #sendHeader(header: ResponseHeader): void {
    this.#send(finishResponse(beginResponse(), header));
  }

  #send(frame: Buffer): void {
    this.#countSent();
    this.connection.sendRaw(frame);
  }

  #countSent(): void {
    this.traffic.sent += 1;
    this.#core.traffic.sent += 1;
  }

  #note(op: number, xid: number, startMs: number): void {
    const latencyMs = performance.now() - startMs;
    this.traffic.responded(latencyMs);
    this.#core.traffic.responded(latencyMs);
    const zxid = this.#core.database.lastZxid;
    const label = operationLabel(op);
    this.lastOperation = { label, xid, zxid, atMs: Date.now(), latencyMs: Math.floor(latencyMs) };
  }

  /**
   * Removes this connection's watches and detaches it from its session. It is called when either the client or the
   * server ends the connection.
   */
  #leave(): void {
    this.#isOver = true;
    this.#core.watches.removeAll(this);
    this.session?.connections.delete(this);
  }
}
