import { unbundledRequire } from './Library';
import { wasmIn } from './WasmDecoder';

/**
 * Returns the WebAssembly code of libzstd's decoder. The build (etc/bundleEntry.js) replaces this module with one that
 * contains the code, because bundlers would leave the `zstddec` package behind.
 */
export function zstdWasm(): Uint8Array {
  return wasmIn(unbundledRequire().resolve('zstddec'));
}
