/** Counts the skipped rows of an offsets file, grouped by the reason for skipping them. */
export class LeftOutRows {
  readonly #reasons = new Map<string, { readonly first: string; readonly count: number }>();
  #total = 0;

  /** A sentence that says how many rows were skipped and why. Null if no row was skipped. */
  get summary(): string | null {
    if (this.#total === 0) return null;
    const parts = Array.from(
      this.#reasons,
      ([reason, { first, count }]) => `${count} ${reason} (${count === 1 ? '' : 'first in '}${first})`,
    );
    return `${this.#total} ${this.#total === 1 ? 'row is' : 'rows are'} left out: ${parts.join(', ')}`;
  }

  add(reason: string, where: string): void {
    const { first = where, count = 0 } = this.#reasons.get(reason) ?? {};
    this.#reasons.set(reason, { first, count: count + 1 });
    this.#total += 1;
  }
}
