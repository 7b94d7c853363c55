import type { List } from '../route';

/** How long the row order stays frozen after the mouse pointer last moved over the table. */
const AIMING_MS = 2_000;

/**
 * Freezes the order of a table's rows while the user points at them or tabs through them, so that updates do not move
 * the row that is about to be clicked.
 */
export class SteadyOrder<Row> {
  readonly #body: string;
  readonly #keyOf: (row: Row) => string;
  #shown: readonly Row[] = [];
  #pointedAtMs = -Infinity;

  /** @param keyOf - must return a different key for each row of the table */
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

  /** Returns the rows in the order in which they are currently shown. New rows are appended. */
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
