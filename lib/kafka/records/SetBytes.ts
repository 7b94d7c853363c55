// The global of this name is a getter, which each use would call.
import { Buffer } from 'node:buffer';

import { bufferOver } from '../compression/bufferOver';

/**
 * What the application gets of the bytes:
 *
 * - `views`: they never change, so it gets views of them.
 * - `windows`: their memory will be reused, so they are copied a window at a time, and it gets views of the copies.
 * - `copies`: a view would keep memory that is no longer counted, so each field is copied on its own.
 */
export type Sharing = 'views' | 'windows' | 'copies';

/** Each ArrayBuffer costs time when it is made and collected. Larger ones would come from mmap, with a page fault per 4 KiB. */
const WINDOW_BYTES = 64 * 1024;
/** The field at the end of a window is copied twice, so larger ones are copied on their own. */
const MAX_FIELD_IN_WINDOW = WINDOW_BYTES / 8;
/** Up to this size, a loop is faster than making the view that a native copy needs. */
const MAX_LOOP_BYTES = 40;

/**
 * The bytes of a fetched or decompressed set. Every Buffer that the application may keep comes from `share`,
 * `shareSmall` or `keep`, and never changes.
 */
export class SetBytes {
  readonly bytes: Buffer;
  readonly sharing: Sharing;
  /** The entries that were last checked together, and whether all of them were valid. */
  readonly checked = { from: 0, to: 0, isValid: false };
  #view: DataView | null = null;
  /* The getters of a Buffer are slow. */
  readonly #buffer: ArrayBufferLike;
  readonly #byteOffset: number;
  /** Views of `bytes[#sharedFrom..#sharedTo)` may be shared. They are in this buffer, moved by `#shift`. */
  #shared: ArrayBufferLike;
  #sharedFrom = 0;
  #sharedTo = -1;
  #shift: number;
  /** Whether the application gets views of the values. */
  #sharesValues = false;

  constructor(bytes: Buffer, sharing: Sharing = 'views') {
    this.bytes = bytes;
    this.sharing = sharing;
    this.#shared = this.#buffer = bytes.buffer;
    this.#shift = this.#byteOffset = bytes.byteOffset;
  }

  /** The fastest way to read integers. It is slow to create, and the records of a batch need none. */
  get view(): DataView {
    return (this.#view ??= new DataView(this.#buffer, this.#byteOffset, this.bytes.length));
  }

  /** Whether the application may have a view of these bytes. */
  get isShared(): boolean {
    return this.sharing === 'views' && this.#sharedTo >= 0;
  }

  /** A view for immediate use. Its bytes may change later. */
  lend(at: number, sizeBytes: number): Buffer {
    return bufferOver(this.#buffer, this.#byteOffset + at, sizeBytes);
  }

  /** For values, which make up most of the bytes. */
  share(at: number, sizeBytes: number): Buffer {
    this.#sharesValues = true;
    return this.keep(at, sizeBytes);
  }

  /** For fields that wait for their decoder. The message that the application gets has no view of them. */
  keep(at: number, sizeBytes: number): Buffer {
    if ((at + sizeBytes > this.#sharedTo || at < this.#sharedFrom) && !this.#shareFrom(at, sizeBytes))
      return this.#copy(at, sizeBytes);
    return bufferOver(this.#shared, this.#shift + at, sizeBytes);
  }

  /** For keys and headers. They are copied unless the values around them are shared anyway. */
  shareSmall(at: number, sizeBytes: number): Buffer {
    if (!this.#sharesValues || at + sizeBytes > this.#sharedTo || at < this.#sharedFrom)
      return this.#copy(at, sizeBytes);
    return bufferOver(this.#shared, this.#shift + at, sizeBytes);
  }

  /** Returns false if this field must be copied on its own. */
  #shareFrom(at: number, sizeBytes: number): boolean {
    if (this.sharing === 'views') {
      this.#sharedTo = this.bytes.length;
      return true;
    }
    if (this.sharing === 'copies' || sizeBytes > MAX_FIELD_IN_WINDOW) return false;
    const window = this.#copy(at, Math.min(WINDOW_BYTES, this.bytes.length - at));
    this.#shared = window.buffer;
    this.#shift = window.byteOffset - at;
    this.#sharedFrom = at;
    this.#sharedTo = at + window.length;
    return true;
  }

  #copy(at: number, sizeBytes: number): Buffer {
    const copy = Buffer.allocUnsafe(sizeBytes);
    const { bytes } = this;
    if (sizeBytes > MAX_LOOP_BYTES) copy.set(this.lend(at, sizeBytes));
    else for (let index = 0; index < sizeBytes; index++) copy[index] = bytes[at + index] ?? 0;
    return copy;
  }
}

export const NO_BYTES = new SetBytes(Buffer.alloc(0));
