import { inflateSet, type Inflating, type SetHeader } from './inflateSet';

/** A set is cut into at most this many parts, because each part costs as much time as the whole set. */
const MAX_PARTS = 16;
/** A larger part would not save enough to be worth a copy. */
const LARGEST_PART = 7 / 8;

/**
 * The decompressed bytes of a set. If memory is short, only the part that is read next is kept, and the set is
 * decompressed again for the part after it. Waiting for memory would be cheaper, but would let one stream stop another.
 */
export class InflatedSet {
  /** The whole set, or a part. Positions count from its start. */
  bytes: Buffer;
  /** Whether `trim` is due. It must come before a message is read, whose views would keep the whole set in memory. */
  needsTrim = true;
  /** Where `bytes` starts in the set. */
  #start = 0;
  /** Whether the set continues after `bytes`. */
  #hasMore = false;
  #compressed: Buffer;
  readonly #inflating: Inflating;
  readonly #header: SetHeader;

  constructor(inflating: Inflating, header: SetHeader, compressed: Buffer) {
    this.#inflating = inflating;
    this.#header = header;
    this.#compressed = compressed;
    this.bytes = inflateSet(inflating, header, compressed);
  }

  /** Uses a copy of its entry from now on. In all formats, the compressed bytes are the end of the entry. */
  moveTo(entry: Buffer): void {
    this.#compressed = entry.subarray(entry.length - this.#compressed.length);
  }

  get isPart(): boolean {
    return this.#hasMore || this.#start > 0;
  }

  /** Whether reading up to this position needs `restore`. */
  lacks(end: number): boolean {
    return this.#hasMore && end > this.bytes.length;
  }

  /** Decompresses the whole set again. Returns what to add to positions. */
  restore(): number {
    const shift = this.#start;
    this.bytes = inflateSet(this.#inflating, this.#header, this.#compressed);
    this.#start = 0;
    this.#hasMore = false;
    this.needsTrim = true;
    return shift;
  }

  /** Keeps the message at `bytes[at..end)`, and as much after it as is allowed. Returns what to add to positions. */
  trim(at: number, end: number): number {
    this.needsTrim = false;
    const { memory } = this.#inflating;
    if (memory === undefined) return 0;
    const setBytes = this.bytes.length;
    const partEnd = end + Math.ceil(Math.max(memory.allowedBytes(), setBytes / MAX_PARTS));
    if (partEnd - at < setBytes * LARGEST_PART) {
      this.bytes = Buffer.from(this.bytes.subarray(at, partEnd));
      this.#start = at;
      this.#hasMore = partEnd < setBytes;
    }
    memory.keep(this.bytes.length, setBytes);
    return 0 - this.#start; // -0 would make V8 store positions as floats
  }
}
