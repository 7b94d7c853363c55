import type { Logger } from '../../common/logger';

/* The limit has three parts. */
/** For fetched bytes, in equal shares per partition. No partition can use up the share of another. */
const FETCHED = 1 / 4;
/** For the batches that the application is working on, in equal shares per stream. */
const BATCHES = 1 / 8;
/** For decompressed sets, fetched bytes beyond the shares, and the buffers that responses reuse. */
const POOL = 1 - FETCHED - BATCHES;

/** Fetches borrow no more of the limit than this, so that most of the pool is left for decompressed sets. */
const LOANS = 1 / 4;
/** The same for the buffers of responses. */
const BUFFERS = 1 / 4;
/** One set gets only a part of the free pool, as if this many were about to be opened. */
const EXPECTED_SETS = 8;
/** A limit below this is probably meant in MiB. */
const MIN_LIKELY_BYTES = 2048;

/**
 * Divides `queued.max.bytes` among the partitions of a connector. When memory is short, fetches, batches and the kept
 * parts of decompressed sets get smaller. Nothing ever waits for memory that another partition holds.
 */
export class MemoryBudget {
  /** In the chunks of all partitions. */
  fetchedBytes = 0;
  /** Fetched or requested beyond the shares. */
  borrowedBytes = 0;
  inflatedBytes = 0;
  /** The size of all reused buffers, whether chunks are in them or not. */
  pooledBytes = 0;
  /** For the keys and values in the batches that one stream is working on. */
  batchBytes: number;
  readonly #limitBytes: number;
  readonly #logger: Logger;
  /** The fetchers that have partitions with a backlog. */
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

  /** Sets the partitions that are being read. */
  divideAmong(partitions: readonly { readonly queue: object }[]): void {
    this.#partitionCount = Math.max(1, partitions.length);
    const streamCount = Math.max(1, new Set(partitions.map(({ queue }) => queue)).size);
    this.batchBytes = Math.ceil((this.#limitBytes * BATCHES) / streamCount);
  }

  /** The fetched bytes that each partition may always hold. */
  get shareBytes(): number {
    return Math.floor((this.#limitBytes * FETCHED) / this.#partitionCount);
  }

  /** What a fetch may borrow now. */
  get loanBytes(): number {
    return Math.floor(
      Math.max(0, Math.min(this.#freeBytes(), this.#limitBytes * LOANS - this.borrowedBytes)),
    );
  }

  /**
   * What all partitions of this fetcher's next fetch may borrow together. A fetcher that took everything would get it back
   * first, again and again. So while others have a backlog, it leaves them half.
   */
  loanBytesFor(fetcher: object): number {
    const others = this.#borrowers.size - Number(this.#borrowers.has(fetcher));
    return others > 0 ? Math.floor(this.loanBytes / 2) : Infinity;
  }

  setBacklog(fetcher: object, hasBacklog: boolean): void {
    if (hasBacklog) this.#borrowers.add(fetcher);
    else this.#borrowers.delete(fetcher);
  }

  /** Whether there is room for another reused buffer. Without one, reading is only slower. */
  mayPool(bytes: number): boolean {
    return bytes <= Math.min(this.#freeBytes(), this.#limitBytes * BUFFERS - this.pooledBytes);
  }

  /** How much of a decompressed set may be kept by a cursor that gives up these bytes for it. */
  setBytesFor(freedBytes: number): number {
    return Math.max(0, this.#freeBytes() + freedBytes) / Math.min(EXPECTED_SETS, this.#partitionCount);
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
