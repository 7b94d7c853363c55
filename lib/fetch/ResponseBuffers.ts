import type { MonotonicMs } from '../common/delay';
import { WorkSlice } from '../common/WorkSlice';
import type { MessageCursor } from '../kafka/records/MessageCursor';
import type { MemoryBudget } from '../stream/memory/MemoryBudget';

/** Buffers below this size are not pooled, because the memory allocator already reuses them efficiently. */
const MIN_POOLED_BYTES = 128 * 1024;
/**
 * A new pooled buffer is larger than needed by this fraction, so that it also fits somewhat larger responses. Memory
 * pages that are never written cost nothing.
 */
const SPARE_ROOM = 1 / 4;
/**
 * How long a buffer is kept after its fetch response has arrived. During this time, messages are read straight from the
 * buffer, and a later response can reuse the buffer once all are read. When the time is up, any unread messages are
 * copied out, and the buffer is freed.
 *
 * A response usually waits behind the previous one, so a fast application must be able to read two in this time.
 */
export const LINGER_MS = 3_000;

interface Response {
  /** The cursors that read the partitions' data from this response. */
  cursors: MessageCursor[];
  /** The time at which the response arrived. */
  sinceMs: MonotonicMs;
}

interface Pooled extends Response {
  readonly buffer: Buffer;
}

/**
 * Provides the buffers for one fetcher's responses. Large buffers are reused, because a new one costs a page fault per
 * 4 KiB and makes V8 run a full garbage collection sooner.
 *
 * Each partition's messages are read from the buffer through a cursor. A buffer is reused only when all its cursors
 * have finished. The fetcher must therefore create all cursors for a response before it sends the next request.
 * Otherwise the buffer would look unused too early. The application never receives a view into a reusable buffer.
 */
export class ResponseBuffers {
  readonly #budget: MemoryBudget;
  /** The reusable buffers, smallest first. */
  #pool: Pooled[] = [];
  /** The buffer of the most recent response, or null if that buffer is not from the pool. */
  #current: Pooled | null = null;
  /**
   * The message cursors that read from response buffers outside the pool. A cursor keeps its whole buffer alive, even
   * if it needs only a small part, and the memory budget does not count that buffer. So once the next response has
   * arrived, `release` makes these cursors copy their unread data. The old buffer can then be garbage-collected.
   */
  readonly #pinning: Response = { cursors: [], sinceMs: 0 };

  constructor(budget: MemoryBudget) {
    this.#budget = budget;
  }

  get isEmpty(): boolean {
    return this.#pool.length === 0 && this.#pinning.cursors.length === 0;
  }

  /** True if the most recent response is in a buffer that will be reused. */
  get isBorrowed(): boolean {
    return this.#current !== null;
  }

  /** Returns a buffer for the next response, from the pool if possible. */
  readonly allocate = (sizeBytes: number): Buffer => {
    this.#pinning.sinceMs = -Infinity;
    if (isFree(this.#pinning)) this.#pinning.cursors = [];
    this.#current = sizeBytes < MIN_POOLED_BYTES ? null : this.#take(sizeBytes);
    if (this.#current === null) return Buffer.allocUnsafeSlow(sizeBytes);
    this.#current.cursors = [];
    this.#current.sinceMs = performance.now();
    return this.#current.buffer.subarray(0, sizeBytes);
  };

  /** Registers a cursor that reads from the most recent response. */
  add(cursor: MessageCursor): void {
    const response = this.#current ?? this.#pinning;
    if (response.cursors.push(cursor) === 1) response.sinceMs = performance.now();
  }

  /**
   * Frees the buffers that are at least `ageMs` old. Any unread data is first copied out of them; usually there is
   * none. If old buffers were not freed, a few unread messages in a slow or paused stream could keep a large buffer
   * alive for hours.
   */
  async release(ageMs = LINGER_MS): Promise<void> {
    const oldMs = performance.now() - ageMs;
    const isOld = ({ sinceMs }: Response): boolean => sinceMs <= oldMs;
    const old = [...this.#remove(isOld), ...[this.#pinning].filter(isOld)];
    const slice = new WorkSlice();
    for (const cursor of old.flatMap(({ cursors }) => cursors.splice(0))) {
      if (slice.isOver) await slice.next();
      cursor.unpin();
    }
  }

  #take(sizeBytes: number): Pooled | null {
    const free = this.#pool.find((one) => one.buffer.length >= sizeBytes && isFree(one));
    if (free !== undefined) return free;
    // Drop the free buffers, because all of them are too small.
    this.#remove(isFree);
    const bufferBytes = sizeBytes + Math.floor(sizeBytes * SPARE_ROOM);
    if (!this.#budget.mayPool(bufferBytes)) return null;
    this.#budget.pooledBytes += bufferBytes;
    const added = { buffer: Buffer.allocUnsafeSlow(bufferBytes), cursors: [], sinceMs: 0 };
    this.#pool = [...this.#pool, added].sort((a, b) => a.buffer.length - b.buffer.length);
    return added;
  }

  #remove(which: (one: Pooled) => boolean): Pooled[] {
    const removed = this.#pool.filter(which);
    this.#pool = this.#pool.filter((one) => !removed.includes(one));
    for (const { buffer } of removed) this.#budget.pooledBytes -= buffer.length;
    if (this.#current !== null && removed.includes(this.#current)) this.#current = null;
    return removed;
  }
}

function isFree({ cursors }: Response): boolean {
  return cursors.every(({ isDone }) => isDone);
}
