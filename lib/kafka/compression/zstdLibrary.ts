import { WasmDecoder, type WasmInstance, wasmStarter } from './WasmDecoder';
import { zstdWasm } from './zstdWasm';

/** The exports of the `zstddec` WebAssembly module, as listed in that package's README. */
interface ZstdExports extends Pick<WasmInstance, 'malloc' | 'free'> {
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly ZSTD_decompress: WasmInstance['decode'];
}

const start = wasmStarter(zstdWasm);

/**
 * The decoder of libzstd, as WebAssembly code from the `zstddec` package. The package's own JavaScript wrapper is not
 * used, because it starts asynchronously through `fetch`, reports no errors, and has a single instance whose memory
 * never shrinks.
 */
export const zstdLibrary = new WasmDecoder('zstddec', 'zstd', () => {
  const onGrowth = (): void => {
    bytes = new Uint8Array(memory.buffer);
  };
  const { exports } = start({ env: { emscripten_notify_memory_growth: onGrowth } });
  const { memory, malloc, free, ZSTD_decompress: decode } = exports as ZstdExports;
  let bytes = new Uint8Array(memory.buffer);
  return { memory: () => bytes, malloc, free, decode };
});
