import type { OnReadOpts } from 'node:net';

/** A receiver for the bytes of a socket. It supplies the buffers to read into, so that responses need not be copied. */
export interface BytesSink {
  /** Returns the buffer into which the socket should read next. */
  room(): Buffer;
  /**
   * Reports that `bytes` bytes have arrived at the start of `buffer`. That buffer may be one that `room()` returned, or
   * any other buffer. Never throws.
   */
  filled(buffer: Buffer, bytes: number): void;
}

/** The size of the temporary buffer into which a socket reads until the real receiver of its bytes is attached. */
const ROOM_BYTES = 1024;

/**
 * Handles bytes that arrive on a socket before their receiver (the sink) is attached. It stores these bytes, and pauses
 * the socket until the sink is attached.
 *
 * Such early bytes are rare, because brokers never send first and a paused socket reads nothing. They can, however,
 * arrive together with the end of a TLS handshake.
 */
export class EarlyBytes {
  readonly #room = Buffer.allocUnsafeSlow(ROOM_BYTES);
  /** The bytes that arrived before the sink was attached. */
  readonly #held: Buffer[] = [];
  /** The receiver of the socket's bytes. Null until `attach` is called. */
  #sink: BytesSink | null = null;

  /** The `onread` option for the socket. */
  readonly onread: OnReadOpts = {
    buffer: () => this.#sink?.room() ?? this.#room,
    callback: (bytes, buffer) => this.take(buffer as Buffer, bytes),
  };

  /**
   * Passes the first `bytes` bytes of `buffer` to the sink, or buffers them if there is no sink yet. Returns false if
   * the socket must pause.
   */
  take(buffer: Buffer, bytes: number): boolean {
    if (this.#sink === null) {
      this.#held.push(Buffer.from(buffer.subarray(0, bytes)));
      return false;
    }
    this.#sink.filled(buffer, bytes);
    return true;
  }

  /** Passes the buffered bytes and all future bytes to `sink`. The caller must resume the socket afterwards. */
  attach(sink: BytesSink): void {
    this.#sink = sink;
    for (const held of this.#held.splice(0)) sink.filled(held, held.length);
  }
}
