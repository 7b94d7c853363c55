// `Buffer` is imported because the global `Buffer` is a getter, which would be called on every use.
import { Buffer } from 'node:buffer';

import { isLent, type Allocate } from '../compression/outputBuffer';
import { inflateSet, type Inflating, type SetHeader } from './inflateSet';
import { SetBytes } from './SetBytes';

/**
 * When memory is short, a decompressed message set is held in memory one part at a time. This is the maximum number of
 * parts. It is limited because the whole set must be decompressed again for each part.
 */
const MAX_PARTS = 16;
/**
 * When memory is short, the part of a decompressed message set that will be read next is copied, so that the full set
 * can be freed. The copy is made only if the part is smaller than this fraction of the set. A larger copy would save
 * too little memory.
 */
const LARGEST_PART = 7 / 8;
/**
 * The extra space in a decompression buffer that replaces one of the wrong size, as a fraction of the message set's
 * size. The extra space lets the buffer be reused for a slightly larger set. To limit waste, a buffer is not reused for
 * a much smaller set: the unused space may be at most twice this fraction of the set's size.
 */
const SPARE_ROOM = 1 / 8;

/** A set that has just been decompressed. */
interface Decompressed {
  /** If `isLent` is true for them, they must be copied before the next set is decompressed. */
  readonly bytes: Buffer;
  /** The buffer that was allocated for the set. Null if the codec did not ask for one. */
  readonly output: Buffer | null;
}

/**
 * Holds the decompressed bytes of a compressed message set or record batch. If memory is short, only the part that will
 * be read next is kept. The data is then decompressed again when the following part is needed.
 *
 * Decompressing again costs CPU time, but avoids waiting for free memory. If streams had to wait for memory, one stream
 * could block another by holding on to its data.
 */
export class DecompressedSet {
  /**
   * The decompressed bytes that are in memory: the whole set or a part of it. Byte positions are relative to `source`.
   */
  source: SetBytes;
  /**
   * True if `trim` has not been called since the set was decompressed. The caller must call `trim` before it reads a
   * message. Otherwise the message's Buffers would be views of the untrimmed set, and would keep all of it in memory.
   */
  needsTrim = true;
  /** The byte position in the whole decompressed set at which `source` starts. */
  #start = 0;
  /** True if `source` ends before the end of the decompressed set. */
  #hasMore = false;
  /** See `Decompressed.output`. It is also null if only a part of the set was kept. */
  #output: Buffer | null;
  #compressed: Buffer;
  readonly #inflating: Inflating;
  readonly #header: SetHeader;

  constructor(inflating: Inflating, header: SetHeader, compressed: Buffer, { bytes, output }: Decompressed) {
    this.#inflating = inflating;
    this.#header = header;
    this.#compressed = compressed;
    this.#output = isLent(bytes) ? null : output;
    this.source = new SetBytes(isLent(bytes) ? Buffer.from(bytes) : bytes);
  }

  /**
   * This set's buffer, so that the next set can be decompressed into it. Null if there is no reusable buffer, or if the
   * application may still hold a view of the buffer.
   */
  get spare(): Buffer | null {
    return this.source.isShared ? null : this.#output;
  }

  /**
   * Makes this set take its compressed bytes from `entry`, so that the buffer of the fetch response can be released.
   *
   * @param entry - a copy of the record batch or wrapper message that contains the set. In all message formats, the
   *   compressed bytes are at its end.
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

  /** Keeps the whole set and returns true, if the memory limit allows that. Then `trim` need not be called. */
  tryToKeepAll(): boolean {
    const { memory } = this.#inflating;
    const setBytes = this.source.bytes.length;
    if (memory !== undefined && memory.allowedBytes() < setBytes) return false;
    memory?.keep(this.#output?.length ?? setBytes, setBytes);
    this.needsTrim = false;
    return true;
  }

  /**
   * Frees memory by keeping only the message at `source[at..end)` and as many following bytes as the memory limit
   * allows, within the bounds of `MAX_PARTS` and `LARGEST_PART`. Returns the number that the caller must add to its
   * byte positions.
   */
  trim(at: number, end: number): number {
    this.needsTrim = false;
    const { memory } = this.#inflating;
    if (memory === undefined) return 0;
    const { bytes } = this.source;
    const setBytes = bytes.length;
    const partEnd = end + Math.ceil(Math.max(memory.allowedBytes(), setBytes / MAX_PARTS));
    if (partEnd - at < setBytes * LARGEST_PART) {
      // Give the application copies of keys and values, not views. A single view would keep this whole buffer alive
      // when the buffer no longer counts towards the memory limit. That can happen even if the application keeps no
      // message, because V8 may still hold a reference to a delivered message.
      this.source = new SetBytes(Buffer.from(bytes.subarray(at, partEnd)), 'copies');
      this.#output = null;
      this.#start = at;
      this.#hasMore = partEnd < setBytes;
    }
    memory.keep((this.#output ?? this.source.bytes).length, setBytes);
    return 0 - this.#start; // Unary minus could give -0, which would make V8 store positions as floats.
  }
}

/** Decompresses a set, into the spare buffer if that has a suitable size. */
export function inflate(inflating: Inflating, header: SetHeader, compressed: Buffer): Decompressed {
  const { spare } = inflating;
  inflating.spare = null;
  let output: Buffer | null = null;
  const allocate: Allocate = (sizeBytes) => (output = outputFor(sizeBytes, spare));
  const bytes = inflateSet(inflating, header, compressed, allocate);
  return { bytes, output };
}

function outputFor(sizeBytes: number, spare: Buffer | null): Buffer {
  if (spare === null) return Buffer.allocUnsafe(sizeBytes);
  const roomBytes = Math.floor(sizeBytes * SPARE_ROOM);
  const fits = spare.length >= sizeBytes && spare.length <= sizeBytes + 2 * roomBytes;
  return fits ? spare : Buffer.allocUnsafe(sizeBytes + roomBytes);
}
