import { randomOf } from './randomOf';

/** Makes random choices, which are the same for the same seed. */
export class Draw {
  readonly #random: () => number;

  constructor(seed: number) {
    this.#random = randomOf(seed);
  }

  /** Returns an integer from 0 to `below` - 1. */
  number(below: number): number {
    return Math.floor(this.#random() * below);
  }

  /** Returns an integer from `least` to `most`, inclusive. */
  between(least: number, most: number): number {
    return least + this.number(most - least + 1);
  }

  /** Returns true with the probability `share`, from 0 to 1. */
  chance(share: number): boolean {
    return this.#random() < share;
  }

  one<const T>(items: readonly T[]): T {
    const item = items[this.number(items.length)];
    if (item === undefined) throw new RangeError('The list is empty');
    return item;
  }
}
