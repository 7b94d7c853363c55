import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';

import { ResponseFrames } from './ResponseFrames';
import { checkResponse, checkConnectResponse } from './responseLayout';

/*
 * Fixes for node-zookeeper-client 1.1.3 that depend on its internals. The version is pinned, because all of these are
 * private.
 */

export interface ConnectionManager extends EventEmitter {
  readonly state: number;
  /** The transaction id of the last response. A server that has not reached it rejects the connection. */
  zxid: Buffer;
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

/** The package knows the watch events 1 to 4. */
const MAX_EVENT_TYPE = 4;

/** The type of the request that restores the watches on a new connection. */
const SET_WATCHES = 101;

/** The value of `state` while the response to the connect request is due. */
const CONNECTING = 1;

/**
 * All watches are sent in one packet when a session moves to a new connection, and servers reject packets of more than
 * 1 MiB.
 */
const MAX_WATCH_BYTES = 512 * 1024;

/** The package opens only plain sockets, and none to IPv6 addresses. `connect` is called whenever it wants a new one. */
export function replaceConnect(connections: ConnectionManager, connect: () => void): void {
  connections.connect = () => {
    connections.setState(CONNECTING);
    connect();
  };
}

/** Makes the package use this socket. The caller must handle its errors, and call `onSocketConnected`. */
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
   * Called when the server has accepted the session. The package learns of it only through `proceed`, and sends nothing
   * until then, so a login can come first.
   *
   * @returns what receives the responses until then
   */
  accepted(timeoutMs: number, proceed: () => void): Receiver | undefined;
  /** Called after each response to a request, with its error code. */
  frameRead(error: number): void;
  /** Called when the server has not restored these watches on a new connection. The package ignores that. */
  watchesRefused(paths: readonly string[]): void;
  /** Called when a response is invalid, so that the connection is useless. */
  invalidResponse(error: unknown): void;
  /**
   * Called when the server has granted a suspiciously long session timeout. It must confirm it on a new connection.
   */
  suspiciousTimeout(timeoutMs: number): void;
}

/**
 * Gives the package complete, verified responses, one at a time. By itself, the package keeps a partial response for
 * the next connection, calls itself for each response in a chunk, trusts all lengths, and throws inside a socket
 * handler, which ends the process.
 *
 * @returns a function that discards a partial response and the login; must be called between two connections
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
    // This response may have been the last one of its connection.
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

/** The package throws on unknown event types. For these we only know that something happened at the path. */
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

/** The package throws on unknown error codes, such as those of ZooKeeper 3.5 and later. */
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

/** Must be called between two connections. Otherwise unsent packets would accumulate, or be sent too late. */
export function clearUnsent(connections: ConnectionManager): void {
  connections.packetQueue.queue.length = 0;
}

/**
 * Must be called between two connections. Forgets what the session has seen and watched. Otherwise a server with new,
 * empty data would reject the connection forever.
 */
export function resetZxidAndWatches(connections: ConnectionManager): void {
  connections.zxid = Buffer.alloc(8);
  forgetWatches(connections);
}

/**
 * Must be called between two connections. If there are too many watches to send again, forgets all of them and returns
 * their paths.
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

/** A path appears once for each kind of watch on it. */
function watchedPaths({ watcherManager: watchers }: ConnectionManager): string[] {
  const kinds = [watchers.dataWatchers, watchers.existenceWatchers, watchers.childWatchers];
  return kinds.flatMap((watched) => Object.keys(watched));
}

function forgetWatches({ watcherManager }: ConnectionManager): void {
  watcherManager.dataWatchers = {};
  watcherManager.existenceWatchers = {};
  watcherManager.childWatchers = {};
}

/** ZooKeeper's default for the longest session timeout. Up to this, every granted timeout is accepted. */
const DEFAULT_MAX_TIMEOUT_MS = 60_000;
/** No server has a minimum session timeout above this. */
const MAX_TIMEOUT_MS = 3_600_000;

/**
 * Decides which granted session timeouts are accepted. A server may grant more than requested, if its minimum is
 * longer. But if a long timeout came from a damaged response, nobody would notice for hours that the server is silent.
 * So it is accepted only if it is granted twice in a row.
 */
export class GrantedTimeouts {
  readonly #requestedMs: number;
  /** The last long timeout that was granted. */
  #longMs: number | undefined;

  constructor(requestedMs: number) {
    this.#requestedMs = requestedMs;
  }

  /** Returns false if the server must confirm the timeout on a new connection. */
  accepts(grantedMs: number): boolean {
    const isLong = grantedMs > Math.max(DEFAULT_MAX_TIMEOUT_MS, this.#requestedMs);
    const isAccepted = !isLong || (grantedMs === this.#longMs && grantedMs <= MAX_TIMEOUT_MS);
    this.#longMs = isLong ? grantedMs : undefined;
    return isAccepted;
  }
}
