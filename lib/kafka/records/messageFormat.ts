/*
 * An entry of a fetched set consists of an offset (int64), a size (int32), and that many bytes: a message in formats 0 and 1, a
 * record batch in format 2. The magic number, which identifies the format, is at the same place in all formats.
 */
export const ENTRY_HEADER_BYTES = 12;
export const SIZE_AT = 8;
export const MAGIC_AT = 16;
/** The magic number of format 2. */
export const RECORD_BATCH = 2;
/** CRC, magic, attributes, key length and value length: a message of format 0 with null key and value. */
export const MIN_MESSAGE_BYTES = 14;

/** Attributes of formats 0 and 1 are one byte. */
export const ATTRIBUTES_AT = 17;
/** Bits of the attributes in all formats. */
export const CODEC_BITS = 0x07;
export const APPEND_TIME_BIT = 0x08;

const WORD = 0x1_0000_0000;

/** Reads an int64 as a number. Values beyond 2^53 are approximate, so compare with `MAX_OFFSET` before use. */
export function readInt64(view: DataView, at: number): number {
  const high = view.getInt32(at);
  const low = view.getUint32(at + 4);
  // For V8, the sum is a float even if it is small. Each message would then have its offsets in objects of their own.
  return high === 0 ? low : high * WORD + low;
}

/** The largest offset whose successor is still an exact number. */
export const MAX_OFFSET = Number.MAX_SAFE_INTEGER - 1;

export function viewOf(bytes: Buffer): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
