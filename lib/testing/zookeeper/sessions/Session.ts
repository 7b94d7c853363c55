import { sessionIdText } from './SessionIds';

/** A client connection that is attached to a session. */
export interface SessionConnection {
  /** Identifies the server to which the client is connected. Servers are numbered from 1. */
  readonly serverNumber: number;
  /** Closes the connection gracefully, after all queued data has been sent. */
  close(): void;
  reset(): void;
}

/** A ZooKeeper session, which belongs either to a client or to an in-process user such as an embedded broker. */
export class Session {
  readonly id: bigint;
  readonly idText: string;
  /** The session timeout that was negotiated when the client last connected. */
  timeoutMs: number;
  /** The time at which the session expires, as a `performance.now()` value. */
  deadlineMs = Infinity;
  /** Identifies the server that owns the session, which is the server to which the client last connected. */
  server: number;
  /** Called when the session ends for any reason other than a close request from its client. */
  onExpired: (() => void) | null = null;
  /**
   * The session's open connections. There can be several if the client has moved to another server and its old
   * connection is still open.
   */
  readonly connections = new Set<SessionConnection>();

  /** @param timeoutMs - the session timeout, or Infinity for a session that never times out */
  constructor(id: bigint, timeoutMs: number, server: number) {
    this.id = id;
    this.idText = sessionIdText(id);
    this.timeoutMs = timeoutMs;
    this.server = server;
  }
}
