import { readFileSync } from 'node:fs';

import { bufferOver } from './bufferOver';
import { Library } from './Library';

/** The types of Node 20 do not have it. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (compiled: object, imports: object) => { readonly exports: object };
};

/** The WebAssembly that a JavaScript file contains as a string in base64, which always starts in the same way. */
export function wasmIn(file: string): Buffer {
  const [, code] = /['"](AGFzbQ[^'"]+)/.exec(readFileSync(file, 'latin1')) ?? [];
  if (code === undefined) throw new Error(`${file} contains no WebAssembly`);
  return Buffer.from(code, 'base64');
}

/** Returns a function that starts an instance with the given imports. The code is read and compiled only once. */
export function wasmStarter(
  read: (require: NodeJS.Require) => Uint8Array,
): (require: NodeJS.Require, imports: object) => { readonly exports: object } {
  let compiled: object | undefined;
  return (require, imports) => {
    compiled ??= new WebAssembly.Module(read(require));
    return new WebAssembly.Instance(compiled, imports);
  };
}

/** A decoder in WebAssembly. Positions are those in its memory. */
export interface WasmInstance {
  /** The array is replaced when the memory grows. */
  readonly memory: () => Uint8Array;
  /** Returns 0 if there is no memory. */
  readonly malloc: (sizeBytes: number) => number;
  readonly free: (at: number) => void;
  /** Returns the size of the output, or a negative number if the input is damaged. Throws if the instance is unusable now. */
  readonly decode: (outputAt: number, roomBytes: number, inputAt: number, inputBytes: number) => number;
}

/** Larger sets are left to the other decoder, which needs no second copy of them. */
const MAX_SET_BYTES = 16 * 1024 * 1024;
/** The memory of an instance never shrinks, so an instance that has used more is replaced. */
const MAX_KEPT_BYTES = 4 * 1024 * 1024;

/** Runs sets through a library in WebAssembly, and keeps its memory small. */
export class WasmDecoder {
  readonly #library: Library<WasmInstance>;
  /** The memory for an input and its output; 0 if the instance has none. */
  #blockAt = 0;
  #blockBytes = 0;
  /** The instance's memory and its buffer, whose getter is slow. */
  #memory: { readonly bytes: Uint8Array; readonly buffer: ArrayBufferLike } | null = null;

  constructor(name: string, codec: string, start: (require: NodeJS.Require) => WasmInstance) {
    this.#library = new Library(name, codec, start);
  }

  /**
   * Returns a view of the output that is valid until the next call. Returns null if the library is missing, if it rejects the
   * input, or if the output exceeds `maxBytes`. The input is `compressed[from..)`.
   */
  decode(compressed: Buffer, maxBytes: number, from = 0): Buffer | null {
    const instance = compressed.length > MAX_SET_BYTES ? null : this.#library.get();
    if (instance === null) return null;
    const boundBytes = Math.min(maxBytes, MAX_SET_BYTES);
    try {
      const output = this.#run(instance, compressed, from, boundBytes);
      if (compressed.length + (output?.length ?? boundBytes) > MAX_KEPT_BYTES) this.#dropInstance();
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

  #run(instance: WasmInstance, compressed: Buffer, from: number, maxBytes: number): Buffer | null {
    // lz4 stops without an error when the room is full. The spare byte shows that.
    const roomBytes = maxBytes + 1;
    const inputAt = this.#reserve(instance, compressed.length + roomBytes);
    if (inputAt === 0) return null;
    const outputAt = inputAt + compressed.length;
    instance.memory().set(compressed, inputAt);
    const sizeBytes = instance.decode(outputAt, roomBytes, inputAt + from, compressed.length - from);
    if (sizeBytes < 0 || sizeBytes > maxBytes) return null;
    const bytes = instance.memory();
    if (this.#memory?.bytes !== bytes) this.#memory = { bytes, buffer: bytes.buffer };
    return bufferOver(this.#memory.buffer, outputAt, sizeBytes);
  }

  /** Returns 0 if there is no memory. */
  #reserve(instance: WasmInstance, sizeBytes: number): number {
    if (sizeBytes > this.#blockBytes) {
      instance.free(this.#blockAt);
      this.#blockAt = instance.malloc(sizeBytes);
      this.#blockBytes = this.#blockAt === 0 ? 0 : sizeBytes;
    }
    return this.#blockAt;
  }
}
