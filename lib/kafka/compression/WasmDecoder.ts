import { readFileSync } from 'node:fs';

import { bufferOver } from './bufferOver';
import { copyInto } from './copies';
import { Library } from './Library';
import { MAX_LENT_BYTES } from './outputBuffer';

/** The global `WebAssembly` is declared here because the type definitions of Node 20 lack it. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (compiled: object, imports: object) => { readonly exports: object };
};

/**
 * Extracts a WebAssembly module that is embedded in a JavaScript file as a base64 string. The string is recognized by
 * its start, which is the WebAssembly magic number.
 */
export function wasmIn(file: string): Buffer {
  const [, code] = /['"](AGFzbQ[^'"]+)/.exec(readFileSync(file, 'latin1')) ?? [];
  if (code === undefined) throw new Error(`${file} contains no WebAssembly`);
  return Buffer.from(code, 'base64');
}

/**
 * Returns a function that instantiates a WebAssembly module with the given imports. The module is read and compiled
 * only once.
 */
export function wasmStarter(read: () => Uint8Array): (imports: object) => { readonly exports: object } {
  let compiled: object | undefined;
  return (imports) => {
    compiled ??= new WebAssembly.Module(read());
    return new WebAssembly.Instance(compiled, imports);
  };
}

/** An instance of a decompressor in WebAssembly. All positions (`...At`) are addresses in the instance's memory. */
export interface WasmInstance {
  /** Returns the instance's memory. Do not keep the array, because it is replaced when the memory grows. */
  readonly memory: () => Uint8Array;
  /** Allocates memory in the instance and returns its address, or 0 if the allocation fails. */
  readonly malloc: (sizeBytes: number) => number;
  readonly free: (at: number) => void;
  /**
   * Decompresses the input. Returns the size of the output, or a negative number if the input is corrupt. If this
   * function throws, the instance must not be used again.
   */
  readonly decode: (outputAt: number, roomBytes: number, inputAt: number, inputBytes: number) => number;
}

/**
 * The maximum input and output size for `decode`. Larger data is left to other decoders, to avoid copying so much data
 * into and out of WebAssembly memory.
 */
const MAX_SET_BYTES = 16 * 1024 * 1024;
/**
 * If a call needs more WebAssembly memory than this, the WebAssembly instance is discarded afterwards. That is the only
 * way to free the memory, because the memory of an instance never shrinks.
 */
const MAX_KEPT_BYTES = 4 * 1024 * 1024;

/** The least room for the input. Small outputs thus start at the same address, so that their views can be reused. */
const MIN_INPUT_BYTES = 2 * MAX_LENT_BYTES;

/** What is cached about an instance's memory, until the memory grows or the block of input and output moves. */
interface Memory {
  readonly bytes: Uint8Array;
  /** `bytes.buffer`, whose getter is slow. */
  readonly buffer: ArrayBufferLike;
  /** The views of small outputs, by size. */
  readonly views: Map<number, Buffer>;
}

/** Decompresses data with a WebAssembly library, and replaces the instance when its memory has grown too large. */
export class WasmDecoder {
  readonly #library: Library<WasmInstance>;
  /** The address of the memory block that holds the input and the output, or 0 if no block is allocated. */
  #blockAt = 0;
  #blockBytes = 0;
  #memory: Memory | null = null;

  constructor(name: string, codec: string, start: () => WasmInstance) {
    this.#library = new Library(name, codec, start);
  }

  /**
   * Decompresses `compressed[from..)`, and returns a view of the output that is valid only until the next call. Returns
   * null if the library is unavailable or rejects the input, or if the data is too large for `maxBytes` or the library.
   */
  decode(compressed: Buffer, maxBytes: number, from = 0): Buffer | null {
    if (compressed.length > MAX_SET_BYTES) return null;
    const output = this.decodeAnySize(compressed, Math.min(maxBytes, MAX_SET_BYTES), from);
    return typeof output === 'number' ? null : output;
  }

  /**
   * Like `decode`, for a caller that has no other decoder. If the library rejects the input or exceeds `maxBytes`, the
   * library's result is returned: its negative error code, or the size. Null means that the library could not run.
   */
  decodeAnySize(compressed: Buffer, maxBytes: number, from: number): Buffer | number | null {
    const instance = this.#library.get();
    if (instance === null) return null;
    try {
      const output = this.#run(instance, compressed, from, maxBytes);
      const outputBytes = output === null || typeof output === 'number' ? maxBytes : output.length;
      if (compressed.length + outputBytes > MAX_KEPT_BYTES) this.#dropInstance();
      return output;
    } catch {
      this.#dropInstance();
      return null;
    }
  }

  #dropInstance(): void {
    this.#library.forget();
    this.#blockAt = this.#blockBytes = 0;
    this.#memory = null;
  }

  #run(instance: WasmInstance, compressed: Buffer, from: number, maxBytes: number): Buffer | number | null {
    // Make the output buffer one byte larger than the limit, so that output above the limit can be detected. The lz4
    // decoder stops without an error when its buffer is full.
    const roomBytes = maxBytes + 1;
    const inputBytes = Math.max(compressed.length, MIN_INPUT_BYTES);
    const inputAt = this.#reserve(instance, inputBytes + roomBytes);
    if (inputAt === 0) return null;
    const outputAt = inputAt + inputBytes;
    copyInto(instance.memory(), compressed, inputAt);
    const sizeBytes = instance.decode(outputAt, roomBytes, inputAt + from, compressed.length - from);
    if (sizeBytes < 0 || sizeBytes > maxBytes) return sizeBytes;
    const bytes = instance.memory();
    if (this.#memory?.bytes !== bytes) this.#memory = { bytes, buffer: bytes.buffer, views: new Map() };
    const { buffer, views } = this.#memory;
    if (inputBytes > MIN_INPUT_BYTES || sizeBytes > MAX_LENT_BYTES)
      return bufferOver(buffer, outputAt, sizeBytes);
    let view = views.get(sizeBytes);
    if (view === undefined) views.set(sizeBytes, (view = bufferOver(buffer, outputAt, sizeBytes)));
    return view;
  }

  /** Returns the address of a memory block of at least `sizeBytes` in the instance, or 0 if the allocation fails. */
  #reserve(instance: WasmInstance, sizeBytes: number): number {
    if (sizeBytes > this.#blockBytes) {
      instance.free(this.#blockAt);
      this.#blockAt = instance.malloc(sizeBytes);
      this.#blockBytes = this.#blockAt === 0 ? 0 : sizeBytes;
      this.#memory = null;
    }
    return this.#blockAt;
  }
}
