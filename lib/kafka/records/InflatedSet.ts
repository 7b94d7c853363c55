// The global of this name is a getter, which each use would call.
import { Buffer } from 'node:buffer';

import type { Allocate } from '../compression/outputBuffer';
import { inflateSet, type Inflating, type SetHeader } from './inflateSet';
import { SetBytes } from './SetBytes';

/** A set is cut into at most this many parts, because each part costs as much time as the whole set. */
const MAX_PARTS = 16;
/** A larger part would not save enough to be worth a copy. */
const LARGEST_PART = 7 / 8;
/** Sets differ in size, so a buffer that is likely to be used again gets this much room. It is kept up to twice that. */
const SPARE_ROOM = 1 / 8;

/**
 * The decompressed bytes of a set. If memory is short, only the part that is read next is kept, and the set is
 * decompressed again for the part after it. Waiting for memory would be cheaper, but would let one stream stop another.
 */
export class InflatedSet {
  /** The whole set, or a part. Positions count from its start. */
  source: SetBytes;
  /** Whether `trim` is due. It must come before a message is read, whose views would keep the whole set in memory. */
  needsTrim = true;
  /** Where `source` starts in the set. */
  #start = 0;
  /** Whether the set continues after `source`. */
  #hasMore = false;
  /** The buffer that holds the whole set, unless the codec has chosen it. */
  #output: Buffer | null = null;
  #compressed: Buffer;
  readonly #inflating: Inflating;
  readonly #header: SetHeader;

  constructor(inflating: Inflating, header: SetHeader, compressed: Buffer) {
    this.#inflating = inflating;
    this.#header = header;
    this.#compressed = compressed;
    const { spare } = inflating;
    inflating.spare = null;
    const allocate: Allocate = (sizeBytes) => (this.#output = outputFor(sizeBytes, spare));
    this.source = new SetBytes(inflateSet(inflating, header, compressed, allocate));
  }

  /** The buffer that the next set may overwrite, because the application has no view of it. */
  get spare(): Buffer | null {
    return this.source.isShared ? null : this.#output;
  }

  /** Uses a copy of its entry from now on. In all formats, the compressed bytes are the end of the entry. */
  moveTo(entry: Buffer): void {
    this.#compressed = entry.subarray(entry.length - this.#compressed.length);
  }

  /** Whether reading up to this position needs `restore`. */
  lacks(end: number): boolean {
    return this.#hasMore && end > this.source.bytes.length;
  }

  /** Decompresses the whole set again. Returns what to add to positions. */
  restore(): number {
    const shift = this.#start;
    this.source = new SetBytes(inflateSet(this.#inflating, this.#header, this.#compressed));
    this.#start = 0;
    this.#hasMore = false;
    this.needsTrim = true;
    return shift;
  }

  /** Keeps the message at `source[at..end)`, and as much after it as is allowed. Returns what to add to positions. */
  trim(at: number, end: number): number {
    this.needsTrim = false;
    const { memory } = this.#inflating;
    if (memory === undefined) return 0;
    const { bytes } = this.source;
    const setBytes = bytes.length;
    const partEnd = end + Math.ceil(Math.max(memory.allowedBytes(), setBytes / MAX_PARTS));
    if (partEnd - at < setBytes * LARGEST_PART) {
      // V8 may keep an old message of a loop alive. A view would then keep a part that is no longer counted.
      this.source = new SetBytes(Buffer.from(bytes.subarray(at, partEnd)), 'copies');
      this.#output = null;
      this.#start = at;
      this.#hasMore = partEnd < setBytes;
    }
    memory.keep((this.#output ?? this.source.bytes).length, setBytes);
    return 0 - this.#start; // -0 would make V8 store positions as floats
  }
}

function outputFor(sizeBytes: number, spare: Buffer | null): Buffer {
  if (spare === null) return Buffer.allocUnsafe(sizeBytes);
  const roomBytes = Math.floor(sizeBytes * SPARE_ROOM);
  const fits = spare.length >= sizeBytes && spare.length <= sizeBytes + 2 * roomBytes;
  return fits ? spare : Buffer.allocUnsafe(sizeBytes + roomBytes);
}
