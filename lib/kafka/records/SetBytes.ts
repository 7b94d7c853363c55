// `Buffer` is imported because the global `Buffer` is a getter, which would be called on every use.
import { Buffer } from 'node:buffer';
import { markAsUntransferable } from 'node:worker_threads';

import { bufferOver } from '../compression/bufferOver';

/**
 * How keys, values and headers are handed to the application:
 *
 * - `views`: as views of the original buffer. This mode is for buffers whose contents never change.
 * - `windows`: the original buffer is copied in blocks, called windows, and the application gets views of those blocks.
 *   This mode is for buffers that will be reused.
 * - `copies`: each field is copied separately. This mode is for buffers that must be freed once they stop counting
 *   towards the memory limit, because a single view would keep the whole buffer in memory.
 */
export type Sharing = 'views' | 'windows' | 'copies';

/**
 * The size of the blocks ("windows") in which fetched bytes are copied for the application. Smaller blocks would need
 * more ArrayBuffers, each of which takes time to create and collect. Larger blocks would be allocated with mmap, which
 * causes a page fault for every 4 KiB.
 */
const WINDOW_BYTES = 64 * 1024;
/**
 * The largest key or value for which a new window is started. A window is a block copied from the fetch buffer, and the
 * application gets views of that block. If a larger key or value does not fit into the current window, it is copied
 * separately.
 *
 * The limit avoids wasted copying. A new window begins at the start of the key or value, so it repeats the bytes that
 * were already at the end of the old window.
 */
const MAX_FIELD_IN_WINDOW = WINDOW_BYTES / 8;
/** Fields up to this size are copied byte by byte, which is faster than creating the view that a native copy needs. */
const MAX_LOOP_BYTES = 40;

/**
 * Wraps the fetched or decompressed bytes of a message set, and creates the Buffers for keys, values and headers. Every
 * Buffer that the application may keep comes from `share`, `shareSmall` or `keep`, and its contents never change.
 */
export class SetBytes {
  readonly bytes: Buffer;
  readonly sharing: Sharing;
  /** The byte range of the entries whose checksums were last verified in one pass, and whether all were valid. */
  readonly checked = { from: 0, to: 0, isValid: false };
  #view: DataView | null = null;
  /* `bytes.buffer` and `bytes.byteOffset` are cached here, because these getters are slow. */
  readonly #buffer: ArrayBufferLike;
  readonly #byteOffset: number;
  /**
   * The memory from which the application's Buffers are created as views: either the original memory, or a copy of a
   * part of it. It holds the contents of `bytes[#sharedFrom..#sharedTo)`. Adding `#shift` to a position in `bytes`
   * gives the position in this memory.
   */
  #shared: ArrayBufferLike;
  #sharedFrom = 0;
  #sharedTo = -1;
  #shift: number;
  /** True once `share` has been called, which means that the application gets message values as Buffers. */
  #sharesValues = false;

  constructor(bytes: Buffer, sharing: Sharing = 'views') {
    this.bytes = bytes;
    this.sharing = sharing;
    this.#shared = this.#buffer = bytes.buffer;
    this.#shift = this.#byteOffset = bytes.byteOffset;
  }

  /**
   * A DataView of the bytes, which is the fastest way to read integers. It is created on first use, because creating it
   * is slow and the records inside a batch are read without it.
   */
  get view(): DataView {
    return (this.#view ??= new DataView(this.#buffer, this.#byteOffset, this.bytes.length));
  }

  /** True if the application may hold a view of the original bytes, which must then not be overwritten. */
  get isShared(): boolean {
    return this.sharing === 'views' && this.#sharedTo >= 0;
  }

  /**
   * Returns a view for immediate use. The caller must not keep the view, because its bytes may be overwritten later.
   */
  lend(at: number, sizeBytes: number): Buffer {
    return bufferOver(this.#buffer, this.#byteOffset + at, sizeBytes);
  }

  /**
   * Returns a message value as a Buffer that the application may keep. Values are shared as views where possible,
   * because they make up most of the bytes.
   */
  share(at: number, sizeBytes: number): Buffer {
    this.#sharesValues = true;
    return this.keep(at, sizeBytes);
  }

  /**
   * Returns a key or value as a Buffer whose contents never change, so that it can be decoded later. Use this method if
   * the Buffer is only the input of a decoder. Use `share` for a value that the application receives as a Buffer.
   */
  keep(at: number, sizeBytes: number): Buffer {
    if ((at + sizeBytes > this.#sharedTo || at < this.#sharedFrom) && !this.#shareFrom(at, sizeBytes))
      return this.#copy(at, sizeBytes);
    return bufferOver(this.#shared, this.#shift + at, sizeBytes);
  }

  /**
   * Returns a key or a header value as a Buffer that the application may keep. The result is normally a copy, so that a
   * small field does not keep a large buffer in memory. It is a view only if the application already gets message
   * values as views of that same buffer.
   */
  shareSmall(at: number, sizeBytes: number): Buffer {
    if (!this.#sharesValues || at + sizeBytes > this.#sharedTo || at < this.#sharedFrom)
      return this.#copy(at, sizeBytes);
    return bufferOver(this.#shared, this.#shift + at, sizeBytes);
  }

  /**
   * Lets go of the last window. Fetched bytes often wait long enough for this object to reach V8's old generation.
   * There it would keep the window alive until a full garbage collection, even after it has become garbage itself.
   */
  dropWindow(): void {
    if (this.sharing !== 'windows') return;
    this.#shared = this.#buffer;
    this.#sharedTo = -1;
  }

  /**
   * Makes `#shared` cover the key or value at position `at`, so that the application can get it as a view of `#shared`.
   * In the mode `windows`, this copies a new block out of `bytes`. Returns false if the key or value must be copied
   * separately instead.
   */
  #shareFrom(at: number, sizeBytes: number): boolean {
    if (this.sharing === 'views') {
      protect(this.#buffer);
      this.#sharedTo = this.bytes.length;
      return true;
    }
    if (this.sharing === 'copies' || sizeBytes > MAX_FIELD_IN_WINDOW) return false;
    const window = this.#copy(at, Math.min(WINDOW_BYTES, this.bytes.length - at));
    protect(window.buffer);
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

/** Transferring one message's buffer to a thread would empty all other messages in it. Node protects its pool likewise. */
function protect(buffer: ArrayBufferLike): void {
  try {
    markAsUntransferable(buffer);
  } catch {
    // Other runtimes may not implement it.
  }
}

export const NO_BYTES = new SetBytes(Buffer.alloc(0));
