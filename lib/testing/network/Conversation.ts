/** The protocol handler that a server creates for each client connection. */
export interface Conversation {
  /**
   * Called with each complete frame, without its length prefix. If it returns a promise, the next frame is not
   * delivered until the promise resolves. The promise must never reject.
   */
  received(frame: Buffer): void | Promise<void>;
  /** Called once when the client or the server has closed the connection. Nothing can be sent afterwards. */
  closed(): void;
}

/** The server's end of a client connection. */
export interface ClientConnection {
  /** Identifies the connection within the cluster. Connections are numbered from 1. */
  readonly id: number;
  /** The client's port. */
  readonly remotePort: number;
  /** The Kafka client.id or the ZooKeeper session id (such as "0x15c0ffee"), or null until it is known. */
  client: string | null;
  readonly isOpen: boolean;
  /** Sends a frame with a length prefix. */
  send(frame: Buffer): void;
  /** Sends bytes as they are, without adding a length prefix. */
  sendRaw(bytes: Buffer): void;
  /** Closes the connection gracefully, after all queued data has been sent. */
  end(): void;
  /** Resets the connection immediately. */
  reset(): void;
}
