import { bytesOf, crcLibrary, LIBRARY_FROM_BYTES } from './crcLibrary';
import { crcBySlices, crcTable } from './crcSlices';

/** The lookup table for CRC-32C (Castagnoli, RFC 3720), built from the bit-reversed polynomial. Node has no CRC-32C. */
const TABLE = crcTable(0x82f63b78);

/** Returns the CRC-32C of `view[start..end)` as a signed int32. This is the checksum of record batches. */
export function crc32c(view: DataView, start: number, end: number): number {
  const library = end - start < LIBRARY_FROM_BYTES ? null : crcLibrary.get();
  if (library !== null) return library.crc32c(bytesOf(view, start, end)) | 0;
  return crcBySlices(TABLE, view, start, end);
}
