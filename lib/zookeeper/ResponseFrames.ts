/**
 * The maximum size of a ZooKeeper response. No valid response is larger. The limit protects against connecting to an
 * HTTP or TLS server by mistake. The client would read that server's first bytes as a huge length, and would wait
 * forever for the rest of the response.
 */
const MAX_FRAME_BYTES = 32 * 1024 * 1024;

const LENGTH_BYTES = 4;

/** The first two bytes of a TLS alert, which some servers send when they receive unencrypted data. */
const TLS_ALERT = 0x1503;

/** Splits the data from a ZooKeeper server into frames. */
export class ResponseFrames {
  /** The received bytes that `next` has not returned yet. */
  #chunks: Buffer[] = [];
  /** The total size of `#chunks`. */
  #sizeBytes = 0;

  push(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#sizeBytes += chunk.length;
  }

  /**
   * Returns the next frame, including its length field, or null if the frame has not fully arrived. Throws if the
   * length is invalid.
   */
  next(): Buffer | null {
    if (this.#sizeBytes < LENGTH_BYTES) return null;
    const [first = this.#join()] = this.#chunks;
    const length = (first.length < LENGTH_BYTES ? this.#join() : first).readInt32BE(0);
    if (length >> 16 === TLS_ALERT)
      throw new Error('this port requires TLS: set zookeeper.ssl.client.enable=true');
    if (length < 0 || length > MAX_FRAME_BYTES) {
      throw new Error(
        `a response of ${length} bytes cannot come from ZooKeeper (maximum ${MAX_FRAME_BYTES})`,
      );
    }
    const end = LENGTH_BYTES + length;
    if (this.#sizeBytes < end) return null;
    const all = this.#join();
    this.#chunks = [all.subarray(end)];
    this.#sizeBytes -= end;
    return all.subarray(0, end);
  }

  clear(): void {
    this.#chunks = [];
    this.#sizeBytes = 0;
  }

  #join(): Buffer {
    const [only] = this.#chunks;
    if (this.#chunks.length === 1 && only) return only;
    const all = Buffer.concat(this.#chunks, this.#sizeBytes);
    this.#chunks = [all];
    return all;
  }
}
