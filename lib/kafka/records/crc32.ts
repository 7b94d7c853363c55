import * as zlib from 'node:zlib';
import { bytesOf, crcLibrary, LIBRARY_FROM_BYTES } from './crcLibrary';
import { crcBySlices, crcTable } from './crcSlices';

/** Without the library, Node's function is faster from this size on. Below it, the native call costs more than it saves. */
const NATIVE_FROM_BYTES = 768;

/** Missing before Node 20.15, although the types always declare it. */
const native = (zlib as { readonly crc32?: (data: Buffer) => number }).crc32;

/** The reversed CRC-32 polynomial, as in gzip. */
const TABLE = crcTable(0xedb88320);

/** CRC-32 of `bytes[start..end)` as a signed int32: the checksum of formats 0 and 1. `view` covers the same bytes. */
export function crc32(bytes: Buffer, view: DataView, start: number, end: number): number {
  const library = end - start < LIBRARY_FROM_BYTES ? null : crcLibrary.get();
  if (library !== null) return library.crc32(bytesOf(view, start, end)) | 0;
  if (native !== undefined && end - start >= NATIVE_FROM_BYTES) return native(bytes.subarray(start, end)) | 0;
  return crc32BySlices(view, start, end);
}

/** Exported for its spec. Before Node 20.15, large messages use it too. */
export function crc32BySlices(view: DataView, start: number, end: number): number {
  return crcBySlices(TABLE, view, start, end);
}
