import type { Logger } from '../../common/logger';

/* The memory limit, `queued.max.bytes`, is divided into three parts: `FETCHED`, `BATCHES` and `POOL`. */
/**
 * The fraction of `queued.max.bytes` for fetched data. Each partition gets an equal share, which no other partition can
 * use.
 */
const FETCHED = 1 / 4;
/**
 * The fraction of `queued.max.bytes` for the batches that the application is processing. Each stream gets an equal
 * share.
 */
const BATCHES = 1 / 8;
/**
 * The fraction of `queued.max.bytes` that forms a common pool. The pool is used for decompressed record batches, for
 * fetched data that exceeds a partition's share, and for reusable response buffers.
 */
const POOL = 1 - FETCHED - BATCHES;

/**
 * The fraction of `queued.max.bytes` that all fetches together may borrow from the common pool. A fetch borrows when it
 * needs more than its partitions' own shares. The limit leaves most of the pool for decompressed record batches.
 *
 * A partition that holds no fetched data always gets its minimum fetch size, even if that exceeds the limit.
 */
const LOANS = 1 / 4;
/** The maximum total size of the reusable response buffers, as a fraction of `queued.max.bytes`. */
const BUFFERS = 1 / 4;
/**
 * How many decompressed record batches should fit into the free memory at once. Each batch may therefore use at most
 * `free memory / min(EXPECTED_SETS, number of partitions)`.
 */
const EXPECTED_SETS = 8;
/** A `queued.max.bytes` below this value causes a warning, because the user probably meant MiB. */
const MIN_LIKELY_BYTES = 2048;

/**
 * Divides `queued.max.bytes` among the partitions of a connector. When memory is short, fetches and delivered batches
 * get smaller, and less of each decompressed record batch is kept in memory. No partition ever waits for memory that
 * another partition holds. But the common pool goes to those that ask first, so under a low limit, some partitions can
 * advance much faster than others.
 */
export class MemoryBudget {
  /** The size of the fetched data that all partitions together hold. */
  fetchedBytes = 0;
  /**
   * The total bytes by which partitions exceed their own shares of the memory, counting both fetched and requested
   * data. These bytes are borrowed from the memory that all partitions have in common (`POOL`).
   */
  borrowedBytes = 0;
  inflatedBytes = 0;
  /** The total size of the reusable response buffers, whether or not they are in use. */
  pooledBytes = 0;
  /** The limit for the total size of the keys, values and headers in the batches that one stream is processing. */
  batchBytes: number;
  readonly #limitBytes: number;
  readonly #logger: Logger;
  /** The fetchers that have partitions with a backlog, and so compete for memory from the common pool. */
  readonly #borrowers = new Set<object>();
  #partitionCount = 1;
  #hasWarned = false;

  constructor(limitBytes: number, logger: Logger) {
    this.#limitBytes = limitBytes;
    this.#logger = logger;
    this.batchBytes = Math.ceil(limitBytes * BATCHES);
    if (limitBytes >= MIN_LIKELY_BYTES) return;
    logger.warn(
      `queued.max.bytes is only ${limitBytes} bytes, so reading will be slow. For ${limitBytes} MiB, set it to ${limitBytes * 1024 * 1024}`,
    );
  }

  /** Recomputes the shares of the partitions and streams. `partitions` are all partitions that are being read. */
  divideAmong(partitions: readonly { readonly queue: object }[]): void {
    this.#partitionCount = Math.max(1, partitions.length);
    const streamCount = Math.max(1, new Set(partitions.map(({ queue }) => queue)).size);
    this.batchBytes = Math.ceil((this.#limitBytes * BATCHES) / streamCount);
  }

  /** How many bytes of fetched data each partition may always hold. */
  get shareBytes(): number {
    return Math.floor((this.#limitBytes * FETCHED) / this.#partitionCount);
  }

  /** How many bytes a fetch may borrow from the common pool now, in addition to the shares of its partitions. */
  get loanBytes(): number {
    return Math.floor(
      Math.max(0, Math.min(this.#freeBytes(), this.#limitBytes * LOANS - this.borrowedBytes)),
    );
  }

  /**
   * Returns the most that this fetcher's next fetch may borrow from the common memory pool.
   *
   * If another fetcher has a backlog, that is half of the memory that can be borrowed now, so that one fetcher cannot
   * take it all again and again. If no other fetcher has a backlog, there is no extra limit (Infinity).
   */
  loanBytesFor(fetcher: object): number {
    const others = this.#borrowers.size - Number(this.#borrowers.has(fetcher));
    return others > 0 ? Math.floor(this.loanBytes / 2) : Infinity;
  }

  setBacklog(fetcher: object, hasBacklog: boolean): void {
    if (hasBacklog) this.#borrowers.add(fetcher);
    else this.#borrowers.delete(fetcher);
  }

  /**
   * Returns true if there is room for another reusable response buffer of this size. If there is none, reading still
   * works, but is slower.
   */
  mayPool(bytes: number): boolean {
    return bytes <= Math.min(this.#freeBytes(), this.#limitBytes * BUFFERS - this.pooledBytes);
  }

  /**
   * Returns how many bytes of a decompressed record batch may be kept in memory.
   *
   * @param freedBytes - the size of the decompressed data that the caller drops in exchange
   */
  setBytesFor(freedBytes: number): number {
    return Math.max(0, this.#freeBytes() + freedBytes) / Math.min(EXPECTED_SETS, this.#partitionCount);
  }

  /** True if decompressed record batches take more than half of the memory that they can get. */
  get isCrowded(): boolean {
    return this.inflatedBytes > this.#freeBytes();
  }

  warnOfParts(partitionName: string, setBytes: number): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#logger.warn(
      `a compressed set of ${partitionName} has ${setBytes} bytes when decompressed, more than its part of ` +
        `queued.max.bytes (${this.#limitBytes}), which all partitions share. Such sets are decompressed several times, which takes longer. ` +
        'Raise that setting, or let the producers write smaller batches',
    );
  }

  #freeBytes(): number {
    return this.#limitBytes * POOL - this.borrowedBytes - this.inflatedBytes - this.pooledBytes;
  }
}
