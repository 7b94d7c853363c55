const HASH_BITS = 13;
const MIN_COPY_BYTES = 4;
/**
 * The lz4 format requires that no match starts in the last 12 bytes of a block, and that the last 5 bytes are literals.
 */
const TAIL_BYTES = 12;
const LAST_LITERALS_BYTES = 5;
const NO_PLACE = -1;

/**
 * Finds repeated byte sequences ("copies", or matches) in a block of at most 64 KiB, for the lz4 and snappy
 * compressors. For each position, it only considers the most recent earlier position with the same hash.
 */
export class Copies {
  /** Maps the hash of four bytes to the last position at which that hash was seen. */
  readonly #places = new Int32Array(1 << HASH_BITS).fill(NO_PLACE);
  readonly #block: Buffer;
  #at = 0;
  /** The position in the block at which the current match starts. */
  start = 0;
  /** How many bytes before `start` the earlier occurrence of the current match begins. */
  distance = 0;
  length = 0;

  constructor(block: Buffer) {
    this.#block = block;
  }

  /** Finds the next match, and sets `start`, `distance` and `length`. Returns false if there are no more matches. */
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
