import { viewOf } from './messageFormat';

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

type ViewClass = new (buffer: ArrayBufferLike, byteOffset: number, length: number) => Buffer;

/** The class behind Node's Buffers. Its constructor is several times as fast as `subarray`. Other runtimes lack it. */
const View = (Buffer as { readonly [Symbol.species]?: ViewClass })[Symbol.species];

export const bufferOver: (buffer: ArrayBufferLike, byteOffset: number, length: number) => Buffer =
  View === undefined || View === Buffer || View.prototype !== Buffer.prototype
    ? (buffer, byteOffset, length) => Buffer.from(buffer, byteOffset, length)
    : (buffer, byteOffset, length) => new View(buffer, byteOffset, length);

/**
 * The bytes of a fetched or decompressed set. Every Buffer that reaches the application comes from `share`,
 * `shareSmall` or `keep`, and never changes.
 */
export class SetBytes {
  readonly bytes: Buffer;
  /** The fastest way to read integers. */
  readonly view: DataView;
  readonly sharing: Sharing;
  /** The messages of format 0 or 1 that were last checked together, and whether all of them were valid. */
  readonly checked = { from: 0, to: 0, isValid: false };
  /* The getters of a Buffer are slow. */
  readonly #buffer: ArrayBufferLike;
  readonly #byteOffset: number;
  /** Views of `bytes[#sharedFrom..#sharedTo)` may be shared. They are in this buffer, moved by `#shift`. */
  #shared: ArrayBufferLike;
  #sharedFrom = 0;
  #sharedTo = -1;
  #shift = 0;
  /** Whether the application gets views of the values. */
  #sharesValues = false;

  constructor(bytes: Buffer, sharing: Sharing = 'views') {
    this.bytes = bytes;
    this.view = viewOf(bytes);
    this.sharing = sharing;
    this.#shared = this.#buffer = bytes.buffer;
    this.#byteOffset = bytes.byteOffset;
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
    if (this.sharing === 'views') this.#open(this.bytes, 0);
    else if (this.sharing === 'windows' && sizeBytes <= MAX_FIELD_IN_WINDOW)
      this.#open(this.#copy(at, Math.min(WINDOW_BYTES, this.bytes.length - at)), at);
    else return false;
    return true;
  }

  #open(shared: Buffer, from: number): void {
    this.#shared = shared.buffer;
    this.#shift = shared.byteOffset - from;
    this.#sharedFrom = from;
    this.#sharedTo = from + shared.length;
  }

  #copy(at: number, sizeBytes: number): Buffer {
    const copy = Buffer.allocUnsafe(sizeBytes);
    copy.set(this.lend(at, sizeBytes));
    return copy;
  }
}

export const NO_BYTES = new SetBytes(Buffer.alloc(0));
