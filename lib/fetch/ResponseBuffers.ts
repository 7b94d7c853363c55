import type { MonotonicMs } from '../common/delay';
import { WorkSlice } from '../common/WorkSlice';
import type { MessageCursor } from '../kafka/records/MessageCursor';
import type { MemoryBudget } from '../stream/memory/MemoryBudget';

/** The allocator reuses smaller buffers by itself. */
const MIN_POOLED_BYTES = 128 * 1024;
/** Responses differ in size, so a new buffer gets this much room. Pages that are never written cost nothing. */
const SPARE_ROOM = 1 / 4;
/** How long after its response a buffer is kept, for its chunks or for another response. */
export const LINGER_MS = 1_000;

interface Response {
  /** Of its chunks. */
  cursors: MessageCursor[];
  /** When it arrived. */
  sinceMs: MonotonicMs;
}

interface Pooled extends Response {
  readonly buffer: Buffer;
}

/**
 * The buffers of one fetcher's responses. Large ones are reused, because a new one costs a page fault per 4 KiB and brings
 * V8's next full collection closer.
 *
 * A buffer is only overwritten when every cursor on it is done. These cursors know that their bytes are borrowed, so the
 * application has no view of them. The fetcher has made all cursors of a response before it sends its next request.
 */
export class ResponseBuffers {
  readonly #budget: MemoryBudget;
  /** Smallest first. */
  #pool: Pooled[] = [];
  /** The buffer of the last response, if it is from the pool. */
  #current: Pooled | null = null;
  /** A response outside the pool. Each of its chunks keeps all of it in memory, uncounted, so it goes when the next one comes. */
  readonly #pinning: Response = { cursors: [], sinceMs: 0 };

  constructor(budget: MemoryBudget) {
    this.#budget = budget;
  }

  get isEmpty(): boolean {
    return this.#pool.length === 0 && this.#pinning.cursors.length === 0;
  }

  /** Whether the last response is in a buffer that will be reused. */
  get isBorrowed(): boolean {
    return this.#current !== null;
  }

  /** The buffer for the next response. */
  readonly allocate = (sizeBytes: number): Buffer => {
    this.#pinning.sinceMs = -Infinity;
    if (isFree(this.#pinning)) this.#pinning.cursors = [];
    this.#current = sizeBytes < MIN_POOLED_BYTES ? null : this.#take(sizeBytes);
    if (this.#current === null) return Buffer.allocUnsafeSlow(sizeBytes);
    this.#current.cursors = [];
    this.#current.sinceMs = performance.now();
    return this.#current.buffer.subarray(0, sizeBytes);
  };

  /** Adds a chunk of the last response. */
  add(cursor: MessageCursor): void {
    const response = this.#current ?? this.#pinning;
    if (response.cursors.push(cursor) === 1) response.sinceMs = performance.now();
  }

  /**
   * Gives up the buffers of at least this age. Their chunks copy what they have
   * not read, which is usually nothing. A slow or paused stream may keep one small chunk for hours.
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
    this.#remove(isFree); // too small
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
