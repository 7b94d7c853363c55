/*
 * Fetched data is a sequence of entries. An entry consists of an offset (int64), a size (int32), and that many bytes: a
 * message in formats 0 and 1, or a record batch in format 2. The magic byte, which identifies the format, is at the
 * same position in all formats.
 */
export const ENTRY_HEADER_BYTES = 12;
export const SIZE_AT = 8;
export const MAGIC_AT = 16;
/** The value of the magic byte in a record batch (message format 2). */
export const RECORD_BATCH = 2;
/**
 * The size of the smallest possible message: format 0 with a null key and a null value. It consists of the CRC, magic
 * byte, attributes, key length and value length.
 */
export const MIN_MESSAGE_BYTES = 14;

/** The position of the attributes byte in an entry of format 0 or 1. */
export const ATTRIBUTES_AT = 17;
/** Bit masks for the attributes field. They are the same in all message formats. */
export const CODEC_BITS = 0x07;
export const APPEND_TIME_BIT = 0x08;

const WORD = 0x1_0000_0000;

/**
 * Reads an int64 as a number. Values beyond 2^53 are rounded, so check an offset against `MAX_OFFSET` before using it.
 */
export function readInt64(view: DataView, at: number): number {
  const high = view.getInt32(at);
  const low = view.getUint32(at + 4);
  // Return `low` directly if the high word is 0. V8 treats the result of `high * WORD + low` as a float even if it is
  // small, and would then allocate a heap number for the offsets of every message.
  return high === 0 ? low : high * WORD + low;
}

/** The largest supported offset. This offset plus 1 can still be represented exactly as a number. */
export const MAX_OFFSET = Number.MAX_SAFE_INTEGER - 1;

export function viewOf(bytes: Buffer): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
