const LENGTH_BYTES = 4;

/** Splits a byte stream into frames, each of which starts with a four-byte length prefix. */
export class FrameSplitter {
  readonly #maxFrameBytes: number;
  /** Received bytes that have not been returned as a frame yet. */
  #chunks: Buffer[] = [];
  #pendingBytes = 0;

  constructor(maxFrameBytes: number) {
    this.#maxFrameBytes = maxFrameBytes;
  }

  /** The number of received bytes that have not been returned as a frame yet. */
  get pendingBytes(): number {
    return this.#pendingBytes;
  }

  push(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#pendingBytes += chunk.length;
  }

  /** Returns the next four bytes without consuming them, or null if fewer than four have arrived. */
  head(): Buffer | null {
    if (this.#pendingBytes < LENGTH_BYTES) return null;
    const [first] = this.#chunks;
    if (first !== undefined && first.length >= LENGTH_BYTES) return first.subarray(0, LENGTH_BYTES);
    return this.#joined().subarray(0, LENGTH_BYTES);
  }

  /**
   * Returns the next frame without its length prefix, or null if the frame has not fully arrived.
   * @throws RangeError for a length that is negative or exceeds the limit
   */
  next(): Buffer | null {
    const sizeBytes = this.head()?.readInt32BE();
    if (sizeBytes === undefined) return null;
    if (sizeBytes < 0 || sizeBytes > this.#maxFrameBytes) {
      throw new RangeError(`a frame of ${sizeBytes} bytes; the limit is ${this.#maxFrameBytes}`);
    }
    const end = LENGTH_BYTES + sizeBytes;
    if (this.#pendingBytes < end) return null;
    const bytes = this.#joined();
    this.#chunks = bytes.length === end ? [] : [bytes.subarray(end)];
    this.#pendingBytes -= end;
    return bytes.subarray(LENGTH_BYTES, end);
  }

  #joined(): Buffer {
    const [first] = this.#chunks;
    if (first !== undefined && this.#chunks.length === 1) return first;
    const bytes = Buffer.concat(this.#chunks);
    this.#chunks = [bytes];
    return bytes;
  }
}
