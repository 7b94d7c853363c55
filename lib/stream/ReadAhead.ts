/** A fetch is sent when the queued chunks will last no longer than this, and are no larger than this. */
const AHEAD_MS = 50;
const MAX_AHEAD_BYTES = 8 * 1024 * 1024;
/** Only a backlog has such chunks. Smaller ones say little about the speed of the stream. */
const MIN_CHUNK_BYTES = 256 * 1024;

/** Lets a fast stream fetch before its queue runs out, so that it does not wait for the broker after each response. */
export class ReadAhead {
  /** Whether the stream may fetch although its queue is full. */
  isDue = false;
  /** The size of the chunk that is being read, and when it was opened, by performance.now(). */
  #readingBytes = 0;
  #openedMs = 0;

  fetched(): void {
    this.isDue = false;
  }

  /** The stream has read its last chunk, and opens one of this size. */
  opened(bytes: number, waitingBytes: () => number): void {
    const nowMs = performance.now();
    const bytesPerMs = this.#readingBytes / (nowMs - this.#openedMs);
    this.isDue =
      this.#readingBytes >= MIN_CHUNK_BYTES &&
      waitingBytes() <= Math.min(MAX_AHEAD_BYTES, bytesPerMs * AHEAD_MS);
    this.#readingBytes = bytes;
    this.#openedMs = nowMs;
  }
}
