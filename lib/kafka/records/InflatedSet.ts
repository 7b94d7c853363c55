// `Buffer` is imported because the global `Buffer` is a getter, which would be called on every use.
import { Buffer } from 'node:buffer';

import type { Allocate } from '../compression/outputBuffer';
import { inflateSet, type Inflating, type SetHeader } from './inflateSet';
import { SetBytes } from './SetBytes';

/**
 * A decompressed set is kept in at most this many successive parts, because every part requires decompressing the whole
 * set again.
 */
const MAX_PARTS = 16;
/**
 * A part is copied out of a decompressed set only if it is smaller than this fraction of the set. Copying a larger part
 * would save too little memory.
 */
const LARGEST_PART = 7 / 8;
/**
 * The extra space, as a fraction of the required size, in an output buffer that is likely to be reused. It lets a
 * slightly larger set fit later. A buffer is reused only if its unused space is at most twice this fraction.
 */
const SPARE_ROOM = 1 / 8;

/**
 * Holds the decompressed bytes of a compressed message set or record batch. If memory is short, only the part that will
 * be read next is kept, and the data is decompressed again when the following part is needed. Waiting for free memory
 * would cost less CPU time, but would let one stream block another.
 */
export class InflatedSet {
  /**
   * The decompressed bytes that are in memory: the whole set or a part of it. Byte positions are relative to `source`.
   */
  source: SetBytes;
  /**
   * True if `trim` has not been called since the set was decompressed. The caller must call `trim` before it reads a
   * message, because the Buffers of that message would keep the whole set in memory.
   */
  needsTrim = true;
  /** The byte position in the whole decompressed set at which `source` starts. */
  #start = 0;
  /** True if `source` ends before the end of the decompressed set. */
  #hasMore = false;
  /**
   * The buffer that this class allocated for the whole decompressed set. Null if the codec allocated its own buffer, or
   * if only a part of the set was kept.
   */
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

  /**
   * The output buffer, if the next set may be decompressed into it. Null if the application may have a view of the
   * buffer, or if there is no buffer to reuse.
   */
  get spare(): Buffer | null {
    return this.source.isShared ? null : this.#output;
  }

  /**
   * Switches to `entry`, a copy of the fetched entry that contains this set, so that the original can be released. In
   * all message formats, the compressed bytes are at the end of the entry.
   */
  moveTo(entry: Buffer): void {
    this.#compressed = entry.subarray(entry.length - this.#compressed.length);
  }

  /** Returns true if position `end` is beyond the part that is in memory, so that `restore` must be called first. */
  lacks(end: number): boolean {
    return this.#hasMore && end > this.source.bytes.length;
  }

  /** Decompresses the whole set again. Returns the number that the caller must add to its byte positions. */
  restore(): number {
    const shift = this.#start;
    this.source = new SetBytes(inflateSet(this.#inflating, this.#header, this.#compressed));
    this.#start = 0;
    this.#hasMore = false;
    this.needsTrim = true;
    return shift;
  }

  /**
   * Frees memory by keeping only the message at `source[at..end)` and as many following bytes as the memory limit
   * allows. Returns the number that the caller must add to its byte positions.
   */
  trim(at: number, end: number): number {
    this.needsTrim = false;
    const { memory } = this.#inflating;
    if (memory === undefined) return 0;
    const { bytes } = this.source;
    const setBytes = bytes.length;
    const partEnd = end + Math.ceil(Math.max(memory.allowedBytes(), setBytes / MAX_PARTS));
    if (partEnd - at < setBytes * LARGEST_PART) {
      // Fields are copied rather than shared, because V8 may keep an old message of the application's loop alive. A
      // view in that message would keep this part in memory after it no longer counts towards the memory limit.
      this.source = new SetBytes(Buffer.from(bytes.subarray(at, partEnd)), 'copies');
      this.#output = null;
      this.#start = at;
      this.#hasMore = partEnd < setBytes;
    }
    memory.keep((this.#output ?? this.source.bytes).length, setBytes);
    return 0 - this.#start; // Unary minus could give -0, which would make V8 store positions as floats.
  }
}

function outputFor(sizeBytes: number, spare: Buffer | null): Buffer {
  if (spare === null) return Buffer.allocUnsafe(sizeBytes);
  const roomBytes = Math.floor(sizeBytes * SPARE_ROOM);
  const fits = spare.length >= sizeBytes && spare.length <= sizeBytes + 2 * roomBytes;
  return fits ? spare : Buffer.allocUnsafe(sizeBytes + roomBytes);
}
