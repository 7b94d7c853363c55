import type { GroupRow } from '../../views';

/** How long after its last move the pointer may still be aiming at a row. */
const AIMING_MS = 2_000;

/** Keeps the rows in their places while somebody aims at one, or walks through them with the keyboard. */
export class SteadyOrder {
  #places = new Map<string, number>();
  #pointedAtMs = -Infinity;

  constructor() {
    document.addEventListener('pointermove', ({ target }) => {
      if (target instanceof Element && target.closest('tbody') !== null)
        this.#pointedAtMs = performance.now();
    });
  }

  /** @param groups - the worst first */
  arrange(groups: readonly GroupRow[]): readonly GroupRow[] {
    const isInUse =
      document.querySelector('table.groups :focus-visible') !== null ||
      (document.querySelector('table.groups:hover') !== null &&
        performance.now() - this.#pointedAtMs < AIMING_MS);
    const placeOf = ({ group }: GroupRow): number => this.#places.get(group) ?? this.#places.size;
    const arranged = isInUse ? groups.toSorted((a, b) => placeOf(a) - placeOf(b)) : groups;
    this.#places = new Map(arranged.map(({ group }, place) => [group, place]));
    return arranged;
  }
}
