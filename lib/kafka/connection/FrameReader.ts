/** A frame starts with its length and the correlation id of its request. */
const LENGTH_BYTES = 4;
const CORRELATION_BYTES = 4;
const HTTP = 0x48545450;
const TLS_RECORD_TYPES = [0x15, 0x16];

/**
 * The size of the buffer that the socket reads into while no response body is in progress. The buffer receives the next
 * frame header and any bytes that arrive with the header.
 */
const SCRATCH_BYTES = 64 * 1024;

/** Describes the response that the connection expects next. */
export interface ExpectedResponse {
  /** Correlation id of the request; null for a raw SASL token (SaslHandshake v0), which has only a length. */
  readonly id: number | null;
  /** The longest frame accepted, not counting the length field. */
  readonly maxBytes: number;
  /**
   * How many bytes of an oversized frame (one that exceeds `maxBytes`) are delivered before the connection fails. The
   * value is at most `maxBytes`. If it is 0, the connection fails as soon as the frame's length has been read.
   */
  readonly headBytes: number;
  /** Returns a buffer of exactly `sizeBytes` for the response body. By default, a new buffer is allocated. */
  readonly allocate?: ((sizeBytes: number) => Buffer) | undefined;
}

/** Thrown if the received bytes are not a valid Kafka response frame. */
export class FrameError extends Error {
  override readonly name = 'FrameError';
}

/**
 * Splits the bytes of a connection into response frames. The length and correlation id of each frame are checked before
 * a buffer is allocated for its body. So if the server speaks another protocol, the first bytes reveal that, and no
 * memory is allocated.
 *
 * If a frame exceeds the size limit, the reader delivers at most the beginning of that frame, and nothing afterwards.
 */
export class FrameReader {
  /** The buffer that the socket reads into while no response body is in progress. */
  readonly #scratch = Buffer.allocUnsafeSlow(SCRATCH_BYTES);
  /** Returns the response that is expected next, or undefined if no request is pending. */
  readonly #expected: () => ExpectedResponse | undefined;
  /**
   * The callback for each response body, which excludes the length and correlation id. `isCut` is true if `body` is
   * only the beginning of a response that exceeds the size limit.
   */
  readonly #deliver: (body: Buffer, isCut: boolean) => void;
  /** The header of the frame being read. */
  readonly #header = Buffer.alloc(LENGTH_BYTES + CORRELATION_BYTES);
  /** How many header bytes have arrived. */
  #headerBytes = 0;
  /** The body being read; null until the header is complete. */
  #body: Buffer | null = null;
  /** The number of bytes of the current response body that have arrived. */
  #bodyBytes = 0;
  /** The error to throw once the beginning of an oversized frame has been delivered. Null if no frame was oversized. */
  #tooLong: FrameError | null = null;
  /** True after `stop` was called. No more responses are delivered then. */
  #stopped = false;

  constructor(expected: () => ExpectedResponse | undefined, deliver: (body: Buffer, isCut: boolean) => void) {
    this.#expected = expected;
    this.#deliver = deliver;
  }

  /** True if a part of a frame has arrived and the rest is still missing. */
  get hasPartialFrame(): boolean {
    return this.#headerBytes > 0;
  }

  /**
   * Returns the buffer into which the socket should read next: the unfilled rest of the current response body, or the
   * scratch buffer if no body is in progress.
   */
  room(): Buffer {
    return this.#body === null ? this.#scratch : this.#body.subarray(this.#bodyBytes);
  }

  /**
   * Processes the first `bytes` bytes of `buffer`. That buffer may be one that `room()` returned, or any other buffer.
   * Throws FrameError if the bytes are not a valid response.
   */
  filled(buffer: Buffer, bytes: number): void {
    if (this.#body === null || buffer.buffer !== this.#body.buffer) {
      this.push(buffer.subarray(0, bytes));
      return;
    }
    this.#bodyBytes += bytes;
    if (this.#bodyBytes === this.#body.length) this.#complete(this.#body);
  }

  /** Processes the next bytes from the socket by copying them. Throws FrameError if they are not a valid response. */
  push(chunk: Buffer): void {
    let at = 0;
    while (at < chunk.length && !this.#stopped) {
      at = this.#body === null ? this.#readHeader(chunk, at) : this.#readBody(this.#body, chunk, at);
    }
  }

  /** Drops the frame being read and ignores all further bytes. */
  stop(): void {
    this.#stopped = true;
    this.#body = null;
  }

  #readHeader(chunk: Buffer, from: number): number {
    const expected = this.#expected();
    const idBytes = expected?.id === null ? 0 : CORRELATION_BYTES;
    const before = this.#headerBytes;
    const end = Math.min(chunk.length, from + LENGTH_BYTES + idBytes - before);
    chunk.copy(this.#header, before, from, end);
    this.#headerBytes = before + end - from;
    const received = chunk.subarray(from);
    if (before < LENGTH_BYTES && this.#headerBytes >= LENGTH_BYTES)
      this.#checkLength(expected, idBytes, received);
    if (this.#headerBytes === LENGTH_BYTES + idBytes) {
      if (idBytes > 0) this.#checkId(expected, received);
      const wholeBytes = this.#header.readInt32BE(0) - idBytes;
      const sizeBytes =
        this.#tooLong === null || expected === undefined
          ? wholeBytes
          : Math.min(expected.headBytes, expected.maxBytes);
      this.#body = expected?.allocate?.(sizeBytes) ?? Buffer.allocUnsafeSlow(sizeBytes);
      this.#bodyBytes = 0;
      if (sizeBytes === 0) this.#complete(this.#body);
    }
    return end;
  }

  #readBody(body: Buffer, chunk: Buffer, from: number): number {
    const copied = chunk.copy(body, this.#bodyBytes, from);
    this.#bodyBytes += copied;
    if (this.#bodyBytes === body.length) this.#complete(body);
    return from + copied;
  }

  #complete(body: Buffer): void {
    this.#body = null;
    this.#headerBytes = 0;
    this.#deliver(body, this.#tooLong !== null);
    if (this.#tooLong !== null) throw this.#tooLong;
  }

  #checkLength(expected: ExpectedResponse | undefined, idBytes: number, received: Buffer): void {
    if (expected === undefined)
      throw new FrameError(`received bytes without a pending request: ${show(received)}`);
    const length = this.#header.readInt32BE(0);
    if (length >= idBytes && length <= expected.maxBytes) return;
    const announced = `the response has ${length} bytes, but at most ${expected.maxBytes} are accepted`;
    if (length > expected.maxBytes && expected.headBytes > 0) this.#tooLong = new FrameError(announced);
    else throw new FrameError(`${announced}; ${this.#describe(received)}`);
  }

  #checkId(expected: ExpectedResponse | undefined, received: Buffer): void {
    const id = this.#header.readInt32BE(LENGTH_BYTES);
    if (id !== expected?.id) {
      throw new FrameError(
        `received correlation id ${id} instead of ${expected?.id ?? 'none'}; ${this.#describe(received)}`,
      );
    }
  }

  /** Guesses which protocol the bytes belong to, for users who configured the wrong port. */
  #describe(received: Buffer): string {
    const first = this.#header.readInt32BE(0);
    const isTls = TLS_RECORD_TYPES.includes(first >>> 24) && ((first >>> 16) & 0xff) === 3;
    const what =
      first === HTTP ? 'it is HTTP' : isTls ? 'it is TLS' : 'it is not a response of a Kafka broker';
    const printable =
      this.#headerBytes > received.length ? this.#header.subarray(0, this.#headerBytes) : received;
    const advice = isTls
      ? 'set security.protocol to SSL or SASL_SSL'
      : 'the address probably does not belong to a Kafka broker';
    return `${what}: ${advice}; it starts with ${show(printable)}`;
  }
}

const SHOWN_BYTES = 32;

function show(bytes: Buffer): string {
  const shown = bytes.subarray(0, SHOWN_BYTES);
  return shown.every((byte) => (byte >= 0x20 && byte < 0x7f) || byte === 0x0a || byte === 0x0d)
    ? JSON.stringify(shown.toString('latin1'))
    : `hex ${shown.toString('hex')}`;
}
