/**
 * A set of strings that iterates in the same order as Java's HashSet. Real ZooKeeper servers use that order when they
 * list a znode's children, and when they delete a session's ephemeral znodes.
 *
 * The order can differ from Java's if more than eight strings fall into one hash bucket, because Java then turns the
 * bucket into a tree. That happens only with specially chosen names.
 */
export class HashOrder {
  readonly #hashOf: (text: string) => number;
  /** The hash code of each string. The map's insertion order is also the order of the strings within a bucket. */
  readonly #hashes = new Map<string, number>();
  /** Number of buckets, a power of two. It never shrinks. */
  #capacity: number;
  /** The strings in iteration order, cached until the set changes. */
  #ordered: readonly string[] | null = null;

  constructor(capacity: number, hashOf: (text: string) => number = javaHash) {
    this.#capacity = capacity;
    this.#hashOf = hashOf;
  }

  get size(): number {
    return this.#hashes.size;
  }

  has(text: string): boolean {
    return this.#hashes.has(text);
  }

  add(text: string): void {
    if (this.#hashes.has(text)) return;
    const hash = this.#hashOf(text);
    this.#hashes.set(text, hash ^ (hash >>> 16));
    this.#ordered = null;
    if (this.#hashes.size > this.#capacity * 0.75) this.#capacity *= 2;
  }

  delete(text: string): void {
    if (this.#hashes.delete(text)) this.#ordered = null;
  }

  values(): readonly string[] {
    this.#ordered ??= this.#order();
    return this.#ordered;
  }

  /**
   * Returns a copy of the set. As with Java's HashSet.clone, the copy has only as many buckets as it needs, so its
   * iteration order can differ.
   */
  clone(): HashOrder {
    let capacity = 1;
    while (capacity < Math.floor(this.size / 0.75 + 1)) capacity *= 2;
    const copy = new HashOrder(capacity, this.#hashOf);
    for (const text of this.values()) copy.add(text);
    return copy;
  }

  #order(): readonly string[] {
    const lastBucket = this.#capacity - 1;
    return [...this.#hashes]
      .sort(([, one], [, other]) => (one & lastBucket) - (other & lastBucket))
      .map(([text]) => text);
  }
}

/** Returns the same hash code as Java's String.hashCode. */
export function javaHash(text: string): number {
  let hash = 0;
  for (let index = 0; index < text.length; index += 1)
    hash = (Math.imul(hash, 31) + text.charCodeAt(index)) | 0;
  return hash;
}
