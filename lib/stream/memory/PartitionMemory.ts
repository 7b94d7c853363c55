import type { SetMemory } from '../../kafka/records/inflateSet';
import type { FetchCursor } from '../partition/FetchCursor';
import type { MemoryBudget } from './MemoryBudget';

/** The minimum fetch size for a partition. A smaller response would consist mostly of headers. */
const MIN_FETCH_BYTES = 1024;

/** Accounts for the memory of one chunk, which is the data that one fetch returned for one partition. */
export interface ChunkMemory extends SetMemory {
  readonly fetchedBytes: number;
  /** Returns the chunk's memory to the budget. Called when the chunk has been read to its end. */
  release(): void;
}

/** How many bytes a fetch may request for one partition. */
export interface FetchAllowance {
  readonly maxBytes: number;
  /**
   * The part of `maxBytes` that exceeds the partition's own share of the memory, and is borrowed from the common pool.
   */
  readonly loanBytes: number;
}

interface Holding {
  readonly fetchedBytes: number;
  inflatedBytes: number;
}

/** Counts the fetched bytes that one partition holds, and decides how much more may be fetched for it. */
export class PartitionMemory {
  readonly #name: string;
  readonly #budget: MemoryBudget;
  readonly #holdings = new Set<Holding>();
  #fetchedBytes = 0;
  #borrowedBytes = 0;
  #isFull = false;

  constructor(name: string, budget: MemoryBudget) {
    this.#name = name;
    this.#budget = budget;
  }

  /** True if the partition has used up its memory. It is not fetched until one of its fetched chunks has been read. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** True if the partition holds no fetched data. */
  get isEmpty(): boolean {
    return this.#holdings.size === 0;
  }

  /**
   * Returns how much the next fetch may request for the partition. Returns null if some of its fetched data must be
   * read first. A partition without fetched data is always allowed to fetch.
   *
   * @param isBehind - true if the broker has more messages. Only then may the fetch borrow memory beyond the
   *   partition's own share. A fetch that is just waiting for new messages would tie up that memory without using it.
   */
  allowFetch(
    { sizeBytes: wantedBytes, neededBytes }: Pick<FetchCursor, 'sizeBytes' | 'neededBytes'>,
    isBehind: boolean,
    maxLoanBytes = Infinity,
  ): FetchAllowance | null {
    const { shareBytes, loanBytes } = this.#budget;
    const ownBytes = Math.max(0, shareBytes - this.#fetchedBytes);
    const freeBytes = ownBytes + (isBehind ? Math.min(loanBytes, maxLoanBytes) : 0);
    const minBytes = Math.min(wantedBytes, Math.max(neededBytes, shareBytes >> 1, MIN_FETCH_BYTES));
    this.#isFull = freeBytes < minBytes && this.#holdings.size > 0;
    if (this.#isFull) return null;
    const maxBytes = Math.max(minBytes, Math.min(wantedBytes, freeBytes));
    return { maxBytes, loanBytes: Math.max(0, maxBytes - ownBytes) };
  }

  /** Adds newly fetched bytes to the partition's memory usage. Returns a handle with which to release them. */
  hold(fetchedBytes: number): ChunkMemory {
    const budget = this.#budget;
    const holding: Holding = { fetchedBytes, inflatedBytes: 0 };
    this.#holdings.add(holding);
    this.#addFetched(fetchedBytes);
    return {
      fetchedBytes,
      allowedBytes: () => budget.setBytesFor(holding.inflatedBytes),
      keep: (bytes, setBytes) => {
        if (!this.#holdings.has(holding)) return;
        budget.inflatedBytes += bytes - holding.inflatedBytes;
        holding.inflatedBytes = bytes;
        if (bytes < setBytes) budget.warnOfParts(this.#name, setBytes);
      },
      release: () => this.#release(holding),
    };
  }

  /** Returns the memory of all the partition's chunks to the budget, because they have been discarded. */
  releaseAll(): void {
    for (const holding of this.#holdings) this.#release(holding);
  }

  #release(holding: Holding): void {
    if (!this.#holdings.delete(holding)) return;
    this.#budget.inflatedBytes -= holding.inflatedBytes;
    this.#addFetched(-holding.fetchedBytes);
    this.#isFull = false;
  }

  #addFetched(bytes: number): void {
    const budget = this.#budget;
    this.#fetchedBytes += bytes;
    budget.fetchedBytes += bytes;
    const borrowedBytes = Math.max(0, this.#fetchedBytes - budget.shareBytes);
    budget.borrowedBytes += borrowedBytes - this.#borrowedBytes;
    this.#borrowedBytes = borrowedBytes;
  }
}
