import type { List } from '../route';

/** How long after its last move the pointer may still be aiming at a row. */
const AIMING_MS = 2_000;

/** Keeps the rows of a table in their places while somebody aims at one, or walks through them with the keyboard. */
export class SteadyOrder<Row> {
  readonly #body: string;
  readonly #keyOf: (row: Row) => string;
  #shown: readonly Row[] = [];
  #pointedAtMs = -Infinity;

  constructor(list: List, keyOf: (row: Row) => string) {
    this.#body = `table.${list} tbody`;
    this.#keyOf = keyOf;
    document.addEventListener('pointermove', ({ target }) => {
      if (target instanceof Element && target.closest(this.#body) !== null)
        this.#pointedAtMs = performance.now();
    });
  }

  arrange(rows: readonly Row[]): readonly Row[] {
    const isInUse =
      document.querySelector(`${this.#body} :focus-visible`) !== null ||
      (document.querySelector(`${this.#body}:hover`) !== null &&
        performance.now() - this.#pointedAtMs < AIMING_MS);
    return (this.#shown = isInUse ? this.#asShown(rows) : rows);
  }

  /** New rows come last. */
  #asShown(rows: readonly Row[]): Row[] {
    const left = new Map(rows.map((row) => [this.#keyOf(row), row]));
    const kept: Row[] = [];
    for (const key of this.#shown.map(this.#keyOf)) {
      const row = left.get(key);
      if (row !== undefined) kept.push(row);
      left.delete(key);
    }
    return [...kept, ...left.values()];
  }
}
