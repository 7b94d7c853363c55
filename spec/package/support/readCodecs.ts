import path from 'node:path';

export const READ_CODECS = path.join(__dirname, '..', 'fixture', 'readCodecs.cjs');

export const NATIVE_LIBRARIES = ['@node-rs/crc32'];
export const WASM_LIBRARIES = ['@foxglove/wasm-lz4', 'hysnappy'];
/** The build embeds this library's WebAssembly, so it is missing only where WebAssembly is. */
export const ZSTD_LIBRARY = 'zstddec';

/** What the program prints if it has read all codecs without these libraries. */
export function allReadWithout(...missing: string[]): string {
  return `${JSON.stringify({ read: ['gzip', 'snappy', 'lz4', 'zstd', 'none'], missing: missing.sort() })}\n`;
}
