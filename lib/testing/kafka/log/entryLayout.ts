import { AppendRefusal } from './AppendRefusal';

export interface MessageHeader {
  readonly key: string;
  readonly value: Buffer | null;
}

/** A decoded message, independent of the format in which the log stores it. */
export interface LoggedMessage {
  readonly offset: number;
  /** The timestamp in milliseconds since 1970, or -1 if the message has none. */
  readonly timestampMs: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  /** The message headers. The list is empty for message formats 0 and 1. */
  readonly headers: readonly MessageHeader[];
}

/** The version of Kafka's message format, also known as the magic byte. */
export type MessageFormat = 0 | 1 | 2;

/*
 * A message set is a sequence of entries. In formats 0 and 1, an entry is a message. In format 2, it is a record batch.
 * Each entry starts with an offset (int64) and a size (int32), and the magic byte is at the same position in all
 * formats.
 */
export const ENTRY_HEADER_BYTES = 12;
export const SIZE_AT = 8;
export const MAGIC_AT = 16;

/** Bit masks for the attributes field. They are the same in all message formats. */
export const CODEC_BITS = 0x07;
export const APPEND_TIME_BIT = 0x08;

/** The timestamp value of a message that has no timestamp. */
export const NO_TIMESTAMP = -1;

const WORD = 0x1_0000_0000;
/** The largest supported timestamp. Larger values would lose precision when zigzag encoding doubles them. */
const MAX_TIME_MS = 2 ** 51;

/** Reads an int64 as a JavaScript number. Values beyond 2^53 are rounded. */
export function readInt64(bytes: Buffer, at: number): number {
  return bytes.readInt32BE(at) * WORD + bytes.readUInt32BE(at + 4);
}

export function writeInt64(bytes: Buffer, value: number, at: number): void {
  bytes.writeInt32BE(Math.floor(value / WORD), at);
  bytes.writeUInt32BE(value - Math.floor(value / WORD) * WORD, at + 4);
}

/** Returns true if the timestamp is small enough to be encoded without losing precision. */
export function isExactTime(timestampMs: number): boolean {
  return timestampMs >= -MAX_TIME_MS && timestampMs <= MAX_TIME_MS;
}

export function viewOf(bytes: Buffer): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/**
 * The size of the smallest valid message, which has format 0 and a null key and value. It consists of the CRC, magic
 * byte, attributes, key length and value length.
 */
const MIN_SIZE_BYTES = 14;

/**
 * Splits a message set into its messages or record batches, without copying. An incomplete entry at the end is omitted.
 * Throws an AppendRefusal if an entry has an invalid size.
 */
export function splitEntries(set: Buffer): Buffer[] {
  const entries: Buffer[] = [];
  let at = 0;
  while (set.length - at >= ENTRY_HEADER_BYTES) {
    const sizeBytes = set.readInt32BE(at + SIZE_AT);
    if (sizeBytes < MIN_SIZE_BYTES) {
      throw new AppendRefusal('CORRUPT_MESSAGE', `an entry of ${sizeBytes} bytes`);
    }
    const end = at + ENTRY_HEADER_BYTES + sizeBytes;
    if (end > set.length) break;
    entries.push(set.subarray(at, end));
    at = end;
  }
  return entries;
}
