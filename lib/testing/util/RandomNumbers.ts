const ID_BYTES = 16;

/** A seeded pseudorandom number generator (mulberry32). The same seed produces the same sequence. */
export class RandomNumbers {
  #state: number;

  constructor(seed: number) {
    this.#state = seed >>> 0;
  }

  /** Returns a number that is at least 0 and less than 1. */
  next(): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(this.#state ^ (this.#state >>> 15), this.#state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 0x1_0000_0000;
  }

  between(min: number, max: number): number {
    return min + this.next() * (max - min);
  }

  /** Returns 16 pseudorandom bytes, from which a group member id is built. */
  id(): Buffer {
    return Buffer.from(Array.from({ length: ID_BYTES }, () => Math.floor(this.between(0, 256))));
  }
}
