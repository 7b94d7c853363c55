import type { SetMemory } from '../../kafka/records/inflateSet';
import type { FetchCursor } from '../partition/FetchCursor';
import type { MemoryBudget } from './MemoryBudget';

/** Smaller fetches would consist mostly of their headers. */
const MIN_FETCH_BYTES = 1024;

/** What one chunk holds. */
export interface ChunkMemory extends SetMemory {
  readonly fetchedBytes: number;
  /** The chunk has been read to its end. */
  release(): void;
}

/** What a fetch may request for one partition. */
export interface FetchAllowance {
  readonly maxBytes: number;
  /** The part of it that exceeds the partition's share. */
  readonly loanBytes: number;
}

interface Holding {
  readonly fetchedBytes: number;
  inflatedBytes: number;
}

/** Counts the bytes in the chunks of one partition, and decides how much more may be fetched. */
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

  /** Whether nothing is fetched until one of its chunks has been read. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** Whether all its chunks have been read. */
  get isEmpty(): boolean {
    return this.#holdings.size === 0;
  }

  /**
   * Null if the partition must be read first, which is never the case for one without chunks.
   *
   * @param isBehind - whether the broker has messages. Otherwise a loan would lie unused while the fetch waits.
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

  /** Counts a new chunk. */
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

  /** None of its chunks will be read any more. */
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
