import type { AbortedTransaction } from './fetchResponse';

/**
 * Decides which batches belong to aborted transactions, by the same rule as Kafka's own consumer. A producer's batches
 * count as aborted from the first offset of an aborted transaction until that producer's next abort marker.
 */
export class ReferenceTransactions {
  /** Aborted transactions whose first offset has not been reached yet. */
  #ahead: readonly AbortedTransaction[];
  /** The producers that are in an aborted transaction. */
  readonly #producers = new Set<bigint>();
  readonly isEmpty: boolean;

  constructor(aborted: readonly AbortedTransaction[]) {
    this.#ahead = aborted;
    this.isEmpty = aborted.length === 0;
  }

  /** Whether the transactional batch from `producerId` that ends at `lastOffset` is part of an aborted transaction. */
  isAborted(producerId: bigint, lastOffset: bigint): boolean {
    this.#reach(lastOffset);
    return this.#producers.has(producerId);
  }

  marker(producerId: bigint, lastOffset: bigint): void {
    this.#reach(lastOffset);
    this.#producers.delete(producerId);
  }

  #reach(lastOffset: bigint): void {
    for (const one of this.#ahead) if (one.firstOffset <= lastOffset) this.#producers.add(one.producerId);
    this.#ahead = this.#ahead.filter((one) => one.firstOffset > lastOffset);
  }
}
