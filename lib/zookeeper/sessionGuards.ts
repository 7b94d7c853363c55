import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';

import { ResponseFrames } from './ResponseFrames';
import { checkResponse, checkConnectResponse } from './responseLayout';

/*
 * This file has workarounds for node-zookeeper-client 1.1.3. They use private members of the package, which is why its
 * version is pinned.
 */

export interface ConnectionManager extends EventEmitter {
  readonly state: number;
  /**
   * The last transaction id that the client has seen. A server that is behind this id rejects the client's connection.
   */
  zxid: Buffer;
  sessionId: Buffer;
  sessionPassword: Buffer;
  socket: Socket | undefined;
  /** Requests that were not sent yet. */
  readonly packetQueue: { readonly queue: unknown[] };
  /** Requests that were sent and have no response yet. */
  readonly pendingQueue: readonly { readonly request: { readonly header: { readonly type: number } } }[];
  readonly watcherManager: {
    dataWatchers: Record<string, unknown>;
    existenceWatchers: Record<string, unknown>;
    childWatchers: Record<string, unknown>;
    emit(event: { readonly type: number; readonly path: string }): void;
  };
  connect(): void;
  setState(state: number): void;
  /** Sends the connect request. */
  onSocketConnected(): void;
  onSocketDrain(): void;
  onSocketClosed(): void;
  onSocketData(chunk: Buffer): void;
}

/** The highest watch event type that node-zookeeper-client knows. It handles the types 1 to 4. */
const MAX_EVENT_TYPE = 4;

/** The opcode of the request that restores the watches on a new connection. */
const SET_WATCHES = 101;

/** The value of the connection manager's `state` while it waits for the response to its connect request. */
const CONNECTING = 1;

/**
 * The maximum total size of the watch paths that are restored on a new connection. All paths are sent in one packet,
 * and servers reject packets of more than 1 MiB.
 */
const MAX_WATCH_BYTES = 512 * 1024;

/**
 * Makes node-zookeeper-client call `connect` whenever it needs a new socket. The package's built-in way of connecting
 * supports neither TLS nor IPv6 addresses.
 */
export function replaceConnect(connections: ConnectionManager, connect: () => void): void {
  connections.connect = () => {
    connections.setState(CONNECTING);
    connect();
  };
}

/**
 * Makes node-zookeeper-client use this socket. The caller must handle the socket's errors, and must call
 * `onSocketConnected` once the socket is ready.
 */
export function attachSocket(connections: ConnectionManager, socket: Socket): void {
  connections.socket = socket;
  socket.on('data', (chunk) => connections.onSocketData(chunk));
  socket.on('drain', () => connections.onSocketDrain());
  socket.on('close', () => connections.onSocketClosed());
}

interface Receiver {
  receive(frame: Buffer): void;
}

export interface SocketDataGuard {
  /** The requested session timeout. */
  readonly requestedTimeoutMs: number;
  /**
   * Called when the server has accepted the session. The server's response is withheld from node-zookeeper-client until
   * `proceed` is called. The package sends nothing until then, so a SASL login can run first.
   *
   * @returns the receiver for all responses that arrive before `proceed` is called
   */
  accepted(timeoutMs: number, proceed: () => void): Receiver | undefined;
  /** Called after each response or watch notification on an established connection, with its error code. */
  frameRead(error: number): void;
  /**
   * Called if the server has refused to restore these watches on a new connection. node-zookeeper-client would ignore
   * the error.
   */
  watchesRefused(paths: readonly string[]): void;
  /** Called when a response is malformed. The connection cannot be used afterwards. */
  invalidResponse(error: unknown): void;
  /**
   * Called when the server has granted a suspiciously long session timeout. The timeout is accepted only if it is
   * granted again on a new connection.
   */
  suspiciousTimeout(timeoutMs: number): void;
}

/**
 * Intercepts the socket's data, and passes only complete, validated responses to node-zookeeper-client, one at a time.
 * This works around four bugs in that package:
 *
 * - It carries a partial response over to the next connection.
 * - It recurses once for each response that arrives in the same socket read.
 * - It trusts all length fields.
 * - It throws inside a socket handler, which crashes the process.
 *
 * @returns a function to call after each disconnect. It discards any partial response, and stops passing responses to
 * the SASL login.
 */
export function guardSocketData(connections: ConnectionManager, guard: SocketDataGuard): () => void {
  const readFrame = connections.onSocketData.bind(connections);
  const frames = new ResponseFrames();
  const timeouts = new GrantedTimeouts(guard.requestedTimeoutMs);
  let login: Receiver | undefined;
  const guarded = (read: () => void): void => {
    try {
      read();
    } catch (error) {
      guard.invalidResponse(error);
    }
  };
  const readConnectResponse = (frame: Buffer): void => {
    const timeoutMs = checkConnectResponse(frame);
    const isExpired = timeoutMs <= 0;
    if (!timeouts.accepts(timeoutMs)) guard.suspiciousTimeout(timeoutMs);
    else if (isExpired) readFrame(frame);
    else login = guard.accepted(timeoutMs, () => guarded(() => readFrame(frame)));
  };
  const readResponse = (frame: Buffer): void => {
    const type = connections.pendingQueue[0]?.request.header.type;
    const error = checkResponse(frame, type);
    readFrame(frame);
    if (type === SET_WATCHES && error !== 0) guard.watchesRefused(takeWatches(connections));
    guard.frameRead(error);
  };
  const readFrames = (): void => {
    // Check the socket before each frame, because handling the previous frame may have closed the connection.
    while (connections.socket?.destroyed === false) {
      const frame = frames.next();
      if (frame === null) break;
      if (connections.state !== CONNECTING) readResponse(frame);
      else if (login) login.receive(frame);
      else readConnectResponse(frame);
    }
  };
  connections.onSocketData = (chunk) => {
    frames.push(chunk);
    guarded(readFrames);
  };
  return () => {
    frames.clear();
    login = undefined;
  };
}

/**
 * Intercepts watch events whose type node-zookeeper-client does not know, because it would throw on them. For such an
 * event, the `happened` callback is called with the event's path instead.
 */
export function guardWatchEvents(connections: ConnectionManager, happened: (path: string) => void): void {
  const watchers = connections.watcherManager;
  const emit = watchers.emit.bind(watchers);
  watchers.emit = (event) => {
    if (event.type >= 1 && event.type <= MAX_EVENT_TYPE) emit(event);
    else happened(event.path);
  };
}

interface ExceptionTable {
  create: { (code: number, path?: string): Error; isTolerant?: true };
}

/**
 * Patches node-zookeeper-client so that it does not throw on error codes that it does not know, such as those added in
 * ZooKeeper 3.5.
 */
export function tolerateUnknownCodes(exceptions: unknown): void {
  const table = exceptions as ExceptionTable;
  const { create } = table;
  if (create.isTolerant) return;
  const tolerant = (code: number, path?: string): Error => {
    try {
      return create(code, path);
    } catch {
      return Object.assign(new Error(`ZooKeeper error ${code}`), { code, getCode: () => code });
    }
  };
  table.create = Object.assign(tolerant, { isTolerant: true as const });
}

/**
 * Discards the requests that have not been sent. Call it after each disconnect, because they would otherwise
 * accumulate, or be sent too late on the next connection.
 */
export function clearUnsent(connections: ConnectionManager): void {
  connections.packetQueue.queue.length = 0;
}

/**
 * Forgets all watches, and the last transaction id (zxid) that the client has seen. A server rejects any client whose
 * zxid is ahead of its own. So without this reset, a server that has lost its data would reject the client forever.
 * Call this function only while disconnected.
 */
export function resetZxidAndWatches(connections: ConnectionManager): void {
  connections.zxid = Buffer.alloc(8);
  forgetWatches(connections);
}

/**
 * If there are too many watches to restore on a new connection, removes all watches and returns their paths. Otherwise
 * returns an empty list. Call it only while disconnected.
 */
export function takeExcessWatches(connections: ConnectionManager, chroot: string): string[] {
  const paths = watchedPaths(connections);
  const sizeBytes = paths.reduce((sum, path) => sum + 4 + Buffer.byteLength(chroot + path), 0);
  return sizeBytes <= MAX_WATCH_BYTES ? [] : takeWatches(connections);
}

/** Forgets all watches, and returns their paths. */
function takeWatches(connections: ConnectionManager): string[] {
  const paths = new Set(watchedPaths(connections));
  forgetWatches(connections);
  return [...paths];
}

/** Returns the paths of all watches. A path is listed once for each kind of watch on it. */
function watchedPaths({ watcherManager: watchers }: ConnectionManager): string[] {
  const kinds = [watchers.dataWatchers, watchers.existenceWatchers, watchers.childWatchers];
  return kinds.flatMap((watched) => Object.keys(watched));
}

function forgetWatches({ watcherManager }: ConnectionManager): void {
  watcherManager.dataWatchers = {};
  watcherManager.existenceWatchers = {};
  watcherManager.childWatchers = {};
}

/**
 * A server may grant a longer session timeout than the client has requested. Up to this value, which is ZooKeeper's
 * default maximum, the client accepts that at once. A higher value may come from a corrupt response, so the server must
 * grant it again on a new connection.
 */
const DEFAULT_MAX_TIMEOUT_MS = 60_000;
/**
 * If a server grants a session timeout that is longer than this and longer than requested, the response is taken to be
 * corrupt. A server raises the requested timeout only to its own minimum, and no real minimum is this high.
 */
const MAX_TIMEOUT_MS = 3_600_000;

/**
 * Decides whether to accept the session timeout that a server grants. A server may grant more than was requested if its
 * minimum is higher. But a long timeout could also come from a corrupt response, and an unresponsive server would then
 * go unnoticed for hours. So a long timeout is accepted only if it is granted twice in a row.
 */
export class GrantedTimeouts {
  readonly #requestedMs: number;
  /** The timeout that was granted last, if it was suspiciously long. Otherwise undefined. */
  #longMs: number | undefined;

  constructor(requestedMs: number) {
    this.#requestedMs = requestedMs;
  }

  /** Returns true if the timeout is accepted, and false if the server must confirm it on a new connection. */
  accepts(grantedMs: number): boolean {
    const isLong = grantedMs > Math.max(DEFAULT_MAX_TIMEOUT_MS, this.#requestedMs);
    const isAccepted = !isLong || (grantedMs === this.#longMs && grantedMs <= MAX_TIMEOUT_MS);
    this.#longMs = isLong ? grantedMs : undefined;
    return isAccepted;
  }
}
