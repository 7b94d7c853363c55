import { h, type Markup } from '../dom/markup';
import type { List } from '../route';

/** How long the row order stays frozen after the mouse pointer last moved over the table. */
const AIMING_MS = 2_000;
/** How long it stays frozen after the keyboard's focus last moved within the table. */
const TABBING_MS = 10_000;

/**
 * Freezes the order of a table's rows while the user points at them or tabs through them, so that updates do not move
 * the row that is about to be clicked.
 */
export class SteadyOrder<Row> {
  readonly #body: string;
  readonly #keyOf: (row: Row) => string;
  #shown: readonly Row[] = [];
  #isOutOfOrder = false;
  #pointedAtMs = -Infinity;
  #focusedAtMs = -Infinity;

  /** @param keyOf - must return a different key for each row of the table */
  constructor(list: List, keyOf: (row: Row) => string) {
    this.#body = `table.${list} tbody`;
    this.#keyOf = keyOf;
    const isInBody = ({ target }: Event): boolean =>
      target instanceof Element && target.closest(this.#body) !== null;
    document.addEventListener('pointermove', (event) => {
      if (isInBody(event)) this.#pointedAtMs = performance.now();
    });
    document.addEventListener('focusin', (event) => {
      if (isInBody(event)) this.#focusedAtMs = performance.now();
    });
  }

  /** True if the table is on the page, and its rows are not in the order that they should have. */
  get isHolding(): boolean {
    return this.#isOutOfOrder && document.querySelector(this.#body) !== null;
  }

  arrange(rows: readonly Row[]): readonly Row[] {
    const nowMs = performance.now();
    const isInUse =
      (nowMs - this.#focusedAtMs < TABBING_MS &&
        document.querySelector(`${this.#body} :focus-visible`) !== null) ||
      (nowMs - this.#pointedAtMs < AIMING_MS && document.querySelector(`${this.#body}:hover`) !== null);
    this.#shown = isInUse ? this.#asShown(rows) : rows;
    this.#isOutOfOrder = this.#shown.some((row, n) => row !== rows[n]);
    return this.#shown;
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

export function heldOrderHint(): Markup {
  return h('p.held-order', {}, 'Sorting waits while you move in the table.');
}
