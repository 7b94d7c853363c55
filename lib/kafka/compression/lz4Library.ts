import { readFileSync } from 'node:fs';

import { unbundledRequire } from './Library';
import { WasmDecoder, wasmStarter } from './WasmDecoder';

const NAME = '@foxglove/wasm-lz4';

/** The Emscripten option that lets the caller instantiate the WebAssembly module itself. */
interface Hook {
  instantiateWasm(imports: object, receive: (instance: object) => void): object;
}

/** The members that Emscripten adds to its options object once the module has been instantiated. */
interface Lz4Module {
  readonly HEAPU8: Uint8Array;
  readonly _malloc: (sizeBytes: number) => number;
  readonly _free: (at: number) => void;
  _createDecompressionContext(): number;
  _decompressFrame(
    context: number,
    outputAt: number,
    roomBytes: number,
    inputAt: number,
    inputBytes: number,
  ): number;
}

const start = wasmStarter(() => readFileSync(unbundledRequire().resolve(`${NAME}/dist/wasm-lz4.wasm`)));

/**
 * The lz4 frame decoder of liblz4, in WebAssembly. The package's entry point is bypassed, because it creates only one
 * instance and does so asynchronously.
 */
export const lz4Library = new WasmDecoder(NAME, 'lz4', () => {
  const module = startModule(unbundledRequire());
  const context = module._createDecompressionContext();
  return {
    memory: () => module.HEAPU8,
    malloc: module._malloc,
    free: module._free,
    decode: (outputAt, roomBytes, inputAt, inputBytes) => {
      const sizeBytes = module._decompressFrame(context, outputAt, roomBytes, inputAt, inputBytes);
      // Decoding has stopped in the middle of a frame, and the module cannot reset or free a decompression context in
      // that state. Throw, so that `WasmDecoder` replaces the whole WebAssembly instance.
      if (sizeBytes < 0 || sizeBytes === roomBytes)
        throw new Error('the context is in the middle of a frame');
      return sizeBytes;
    },
  };
});

function startModule(require: NodeJS.Require): Lz4Module {
  // Check for WebAssembly support before loading the module. Without WebAssembly, the module's Emscripten loader would
  // print an error and reject a promise instead of throwing.
  if (!('WebAssembly' in globalThis)) throw new Error('WebAssembly is not defined');
  const errors: unknown[] = [];
  const module: Hook = {
    instantiateWasm(imports, receive) {
      try {
        receive(start(imports));
      } catch (error) {
        // Save the error, and throw it after the Emscripten loader has returned. If the loader saw the error, it would
        // print it and reject a promise.
        errors.push(error);
      }
      return {};
    },
  };
  (require(`${NAME}/dist/wasm-lz4.js`) as (module: Hook) => unknown)(module);
  if (errors.length > 0) throw errors[0];
  return module as Hook & Lz4Module;
}
