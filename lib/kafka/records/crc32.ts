import * as zlib from 'node:zlib';
import { bytesOf, crcLibrary, LIBRARY_FROM_BYTES } from './crcLibrary';
import { crcBySlices, crcTable } from './crcSlices';

/**
 * If the optional CRC library is missing, `zlib.crc32` is used for inputs of at least this size. For smaller inputs,
 * the overhead of the native call makes it slower than the JavaScript implementation.
 */
const NATIVE_FROM_BYTES = 768;

/**
 * `zlib.crc32`, or undefined before Node 20.15. The cast is needed because Node's types always declare the function.
 */
const native = (zlib as { readonly crc32?: (data: Buffer) => number }).crc32;

/** The lookup table for CRC-32, built from the bit-reversed polynomial that gzip also uses. */
const TABLE = crcTable(0xedb88320);

/**
 * Returns the CRC-32 of `bytes[start..end)` as a signed int32. This is the checksum of message formats 0 and 1. `view`
 * must cover the same memory as `bytes`.
 */
export function crc32(bytes: Buffer, view: DataView, start: number, end: number): number {
  const library = end - start < LIBRARY_FROM_BYTES ? null : crcLibrary.get();
  if (library !== null) return library.crc32(bytesOf(view, start, end)) | 0;
  if (native !== undefined && end - start >= NATIVE_FROM_BYTES) return native(bytes.subarray(start, end)) | 0;
  return crc32BySlices(view, start, end);
}

/**
 * Computes a CRC-32 in JavaScript. It is used for small messages, and for all messages if no native implementation is
 * available. It is exported only for tests.
 */
export function crc32BySlices(view: DataView, start: number, end: number): number {
  return crcBySlices(TABLE, view, start, end);
}
