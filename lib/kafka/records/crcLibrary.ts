import { Library, unbundledRequire } from '../compression/Library';

/** The functions of `@node-rs/crc32` that are used here. Each returns its checksum as an unsigned number. */
interface CrcPackage {
  crc32(bytes: Uint8Array): number;
  crc32c(bytes: Uint8Array): number;
}

/**
 * The native CRC library is used only for inputs of at least this size. Each native call has an overhead of about 130
 * ns. In that time, the JavaScript implementation can process about 200 bytes.
 */
export const LIBRARY_FROM_BYTES = 256;

/** The optional native library that computes CRC-32 and CRC-32C with special CPU instructions. */
export const crcLibrary = new Library(
  '@node-rs/crc32',
  'checking checksums',
  () => unbundledRequire()('@node-rs/crc32') as CrcPackage,
);

/** Returns `view[start..end)` as a Uint8Array, which is the input type of the CRC library. Nothing is copied. */
export function bytesOf(view: DataView, start: number, end: number): Uint8Array {
  return new Uint8Array(view.buffer, view.byteOffset + start, end - start);
}
