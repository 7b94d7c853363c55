const HASH_BITS = 13;
const MIN_COPY_BYTES = 4;
/** lz4 requires that the last bytes are literals, and that no copy starts in the last twelve. */
const TAIL_BYTES = 12;
const LAST_LITERALS_BYTES = 5;
const NO_PLACE = -1;

/** Finds repetitions in a block of at most 64 KiB. It looks only at the last place with the same hash. */
export class Copies {
  /** The last position of each hash of four bytes. */
  readonly #places = new Int32Array(1 << HASH_BITS).fill(NO_PLACE);
  readonly #block: Buffer;
  #at = 0;
  /** Start of the copy that was found. */
  start = 0;
  /** Distance from the start of the copy back to its source. */
  distance = 0;
  length = 0;

  constructor(block: Buffer) {
    this.#block = block;
  }

  /** Finds the next copy. Returns false if there is none. */
  next(): boolean {
    const block = this.#block;
    const places = this.#places;
    const last = block.length - TAIL_BYTES;
    for (let at = this.#at; at <= last; at++) {
      const word = block.readInt32LE(at);
      const slot = Math.imul(word, 0x9e3779b1) >>> (32 - HASH_BITS);
      const before = places[slot] ?? NO_PLACE;
      places[slot] = at;
      if (before === NO_PLACE || block.readInt32LE(before) !== word) continue;
      this.start = at;
      this.distance = at - before;
      this.length = this.#lengthOf(before, at);
      this.#at = at + this.length;
      return true;
    }
    return false;
  }

  #lengthOf(before: number, at: number): number {
    const block = this.#block;
    const max = block.length - LAST_LITERALS_BYTES - at;
    let length = MIN_COPY_BYTES;
    while (length < max && block[before + length] === block[at + length]) length++;
    return length;
  }
}
