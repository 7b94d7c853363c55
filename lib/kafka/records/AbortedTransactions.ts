/** An aborted transaction from a fetch response (`isolation.level` read_committed). */
export interface AbortedTransaction {
  readonly producerId: number;
  /** Offset of the transaction's first record. */
  readonly firstOffset: number;
}

/**
 * Tells which record batches of one fetched partition belong to aborted transactions. The caller must pass every
 * transactional batch and every abort marker, in offset order.
 */
export class AbortedTransactions {
  /** The aborted transactions whose first offset has not been reached yet, sorted by descending first offset. */
  readonly #ahead: AbortedTransaction[];
  /**
   * The ids of the producers that are in an aborted transaction at the current offset. An abort marker removes the id.
   */
  readonly #open = new Set<number>();

  constructor(aborted: readonly AbortedTransaction[]) {
    this.#ahead = [...aborted].sort((a, b) => b.firstOffset - a.firstOffset);
  }

  /** Returns true if the producer's transactional batch that ends at `lastOffset` belongs to an aborted transaction. */
  covers(producerId: number, lastOffset: number): boolean {
    this.#reach(lastOffset);
    return this.#open.has(producerId);
  }

  /** Records that the abort marker at `offset` ends the producer's transaction. */
  abortMarker(producerId: number, offset: number): void {
    this.#reach(offset);
    this.#open.delete(producerId);
  }

  #reach(offset: number): void {
    for (let next = this.#ahead.at(-1); next && next.firstOffset <= offset; next = this.#ahead.at(-1)) {
      this.#open.add(next.producerId);
      this.#ahead.pop();
    }
  }
}
