import type { OnReadOpts } from 'node:net';

/** Receives the bytes of a connection in its own buffers, so that responses are read straight into their final buffer. */
export interface BytesSink {
  /** The buffer for the next bytes. */
  room(): Buffer;
  /**
   * `bytes` bytes have arrived at the start of `buffer`: the last result of `room`, or another buffer. Never throws.
   */
  filled(buffer: Buffer, bytes: number): void;
}

/** How much is read at once before a sink is attached. */
const ROOM_BYTES = 1024;

/**
 * Keeps bytes that arrive before the connection has a sink. Brokers never send first, and a paused socket reads nothing, but
 * bytes can arrive together with the end of a TLS handshake. Reading then stops until there is a sink.
 */
export class EarlyBytes {
  readonly #room = Buffer.allocUnsafeSlow(ROOM_BYTES);
  /** The bytes that arrived so far. */
  readonly #held: Buffer[] = [];
  /** Null before `goTo`. */
  #sink: BytesSink | null = null;

  /** The `onread` option for the socket. */
  readonly onread: OnReadOpts = {
    buffer: () => this.#sink?.room() ?? this.#room,
    callback: (bytes, buffer) => this.take(buffer as Buffer, bytes),
  };

  /** `bytes` bytes have arrived at the start of `buffer`. Returns false if the socket must pause. */
  take(buffer: Buffer, bytes: number): boolean {
    if (this.#sink === null) {
      this.#held.push(Buffer.from(buffer.subarray(0, bytes)));
      return false;
    }
    this.#sink.filled(buffer, bytes);
    return true;
  }

  /** Sends all bytes to `sink` from now on, starting with those kept. Afterwards the socket must be resumed. */
  goTo(sink: BytesSink): void {
    this.#sink = sink;
    for (const held of this.#held.splice(0)) sink.filled(held, held.length);
  }
}
