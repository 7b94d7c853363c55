/** A committed change of a znode, as reported to in-process listeners. */
export interface TreeChange {
  readonly type: 'created' | 'deleted' | 'changed';
  readonly path: string;
  readonly zxid: bigint;
}

type ChangeListener = (change: TreeChange) => void;

/** Delivers znode changes to in-process listeners. The order is preserved even if a listener makes further changes. */
export class ChangeFeed {
  readonly #listeners = new Set<ChangeListener>();
  /** Changes that have not been delivered to the listeners yet. */
  #waiting: TreeChange[] = [];
  #isNotifying = false;

  subscribe(listener: ChangeListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  add(change: TreeChange): void {
    if (this.#listeners.size > 0) this.#waiting.push(change);
  }

  /**
   * Delivers all pending changes synchronously. A call from inside a listener returns immediately, because the outer
   * call delivers the remaining changes.
   */
  notify(): void {
    if (this.#isNotifying || this.#waiting.length === 0) return;
    this.#isNotifying = true;
    try {
      for (let change = this.#waiting.shift(); change !== undefined; change = this.#waiting.shift()) {
        for (const listener of [...this.#listeners]) {
          if (this.#listeners.has(listener)) listener(change);
        }
      }
    } finally {
      this.#isNotifying = false;
    }
  }
}
