import { once } from 'node:events';
import { connect, type Socket } from 'node:net';

import type { ServerAddress } from '../support/cluster/clusterFiles';

/** The content of a frame, or 'closed' if the server closed the connection, or 'silent' if nothing came in time. */
export type RawResponse = Buffer | 'closed' | 'silent';

/** A connection that sends bytes unchanged, and returns frames in the order in which they arrive. */
export class RawConnection {
  readonly #socket: Socket;
  #received: Buffer = Buffer.alloc(0);
  #isClosed = false;
  /** Wakes the current reader after new data or a close. */
  #changed: () => void = () => undefined;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', (chunk) => {
      this.#received = Buffer.concat([this.#received, chunk]);
      this.#changed();
    });
    // Treat a reset like a normal close. Which of them happens depends on what the server had not read yet.
    socket.on('error', () => undefined);
    socket.on('close', () => {
      this.#isClosed = true;
      this.#changed();
    });
  }

  static async open({ host, port }: ServerAddress): Promise<RawConnection> {
    const socket = connect({ host, port, noDelay: true });
    const connection = new RawConnection(socket);
    await once(socket, 'connect');
    return connection;
  }

  get isOpen(): boolean {
    return !this.#isClosed && !this.#socket.destroyed;
  }

  send(bytes: Buffer): void {
    if (!this.#isClosed) this.#socket.write(bytes);
  }

  /** Ends our side of the connection; the server notices. */
  finish(): void {
    this.#socket.end();
  }

  /** The next frame, without its length. */
  next(timeoutMs: number): Promise<RawResponse> {
    return this.#wait(timeoutMs, () => this.#takeFrame());
  }

  /** All bytes until the server closes the connection. */
  async bytesToTheEnd(timeoutMs: number): Promise<Buffer | 'silent'> {
    const end = await this.#wait(timeoutMs, () => null);
    return end === 'closed' ? this.#received : 'silent';
  }

  close(): void {
    this.#socket.destroy();
  }

  async #wait(timeoutMs: number, take: () => Buffer | null): Promise<RawResponse> {
    const end = Date.now() + timeoutMs;
    for (;;) {
      const taken = take();
      if (taken !== null) return taken;
      if (this.#isClosed) return 'closed';
      const left = end - Date.now();
      if (left <= 0) return 'silent';
      await this.#change(left);
    }
  }

  #takeFrame(): Buffer | null {
    if (this.#received.length < 4) return null;
    const end = 4 + this.#received.readInt32BE();
    if (this.#received.length < end) return null;
    const frame = this.#received.subarray(4, end);
    this.#received = this.#received.subarray(end);
    return frame;
  }

  #change(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(done, timeoutMs);
      function done(): void {
        clearTimeout(timer);
        resolve();
      }
      this.#changed = done;
    });
  }
}
