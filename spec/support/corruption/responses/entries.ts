import { changed, type Chance } from '../corruption';
import { crc32, crc32c } from '../../records/checksums';
import { BATCH_RECORDS_AT } from '../../records/encodeBatch';
import { openCompressed } from '../../records/openCompressed';
import { replaced } from './corruption';

/* Byte positions in an entry. An entry is a message of format 0 or 1, or a record batch. */
export const SIZE_AT = 8;
export const HEADER_BYTES = 12;
export const MAGIC_AT = 16;
/**
 * The position of the attributes byte that holds the codec: 17 in a message of format 0 or 1, and 22 in a record batch,
 * where it is the second of two attributes bytes.
 */
const OLD_ATTRIBUTES_AT = 17;
const BATCH_ATTRIBUTES_AT = 22;
export const MIN_SIZE_BYTES = 14;
const CODEC_BITS = 7;
const MAX_OPENED_BYTES = 1_000_000;

/** Splits a message set into its complete entries (messages or record batches) and the bytes left after them. */
export function entriesIn(records: Buffer): { readonly entries: Buffer[]; readonly rest: Buffer } {
  const entries: Buffer[] = [];
  let at = 0;
  while (records.length - at >= HEADER_BYTES) {
    const size = records.readInt32BE(at + SIZE_AT);
    if (size < MIN_SIZE_BYTES || size > records.length - at - HEADER_BYTES) break;
    entries.push(records.subarray(at, at + HEADER_BYTES + size));
    at += HEADER_BYTES + size;
  }
  return { entries, rest: records.subarray(at) };
}

export function isBatch(entry: Buffer): boolean {
  return entry.readInt8(MAGIC_AT) === 2 && entry.length >= BATCH_RECORDS_AT;
}

export function attributesAt(entry: Buffer): number {
  return isBatch(entry) ? BATCH_ATTRIBUTES_AT : OLD_ATTRIBUTES_AT;
}

export function codecOf(entry: Buffer): number {
  return entry.readUInt8(attributesAt(entry)) & CODEC_BITS;
}

/** Returns the byte position of the key's length field in a message of format 0 or 1. */
export function keyLengthAt(entry: Buffer): number {
  return entry.readInt8(MAGIC_AT) === 0 ? 18 : 26;
}

/** Copies a message or record batch, and sets the copy's size field to match its actual length. */
export function sized(entry: Buffer): Buffer {
  return changed(entry, (copy) => copy.writeInt32BE(copy.length - HEADER_BYTES, SIZE_AT));
}

/** Recomputes, in place, the checksum of each message or batch in `records`. Returns the number of checksums. */
export function fixChecksums(records: Buffer): number {
  const { entries } = entriesIn(records);
  for (const entry of entries) {
    if (isBatch(entry)) entry.writeUInt32BE(crc32c(entry.subarray(21)), 17);
    else entry.writeUInt32BE(crc32(entry.subarray(MAGIC_AT)), HEADER_BYTES);
  }
  return entries.length;
}

/** The records of a batch, or the value of a format 0 or 1 message. This is the part that Kafka may compress. */
export interface Payload {
  readonly codec: number;
  readonly magic: number;
  readonly bytes: Buffer;
  /**
   * Returns a copy of the enclosing message or batch, with its payload replaced by `bytes` and its size fields updated.
   * If `codec` is given, it replaces the codec in the attributes.
   */
  with(bytes: Buffer, codec?: number): Buffer;
}

/**
 * Returns the records of a batch, or the value of a format 0 or 1 message. Returns null for a message whose value is
 * null or whose length fields are wrong.
 */
export function payloadOf(entry: Buffer): Payload | null {
  const codec = codecOf(entry);
  const from = payloadAt(entry);
  if (from === null) return null;
  return {
    codec,
    magic: entry.readInt8(MAGIC_AT),
    bytes: entry.subarray(from),
    with(bytes, other = codec) {
      const whole = sized(replaced(entry, from, entry.length, bytes));
      if (!isBatch(entry)) whole.writeInt32BE(bytes.length, from - 4);
      whole.writeUInt8((whole.readUInt8(attributesAt(whole)) & ~CODEC_BITS) | other, attributesAt(whole));
      return whole;
    },
  };
}

function payloadAt(entry: Buffer): number | null {
  if (isBatch(entry)) return BATCH_RECORDS_AT;
  const keyAt = keyLengthAt(entry) + 4;
  if (keyAt + 4 > entry.length) return null;
  const valueLengthAt = keyAt + Math.max(0, entry.readInt32BE(keyAt - 4));
  if (valueLengthAt + 4 > entry.length) return null;
  return entry.readInt32BE(valueLengthAt) === entry.length - valueLengthAt - 4 ? valueLengthAt + 4 : null;
}

/**
 * Decompresses a payload with the specs' own decoders. Returns null if the payload is not compressed or cannot be
 * decompressed.
 */
export function openedPayload({ codec, magic, bytes }: Payload): Buffer | null {
  if (codec === 0) return null;
  const opened = openCompressed(codec, magic, bytes, MAX_OPENED_BYTES, () => {
    throw new Error('frames with entropy coding are not changed');
  });
  return Buffer.isBuffer(opened) ? opened : null;
}

/**
 * Returns a copy of a message set in which one entry (a message or batch) is replaced by the result of `change`. The
 * entries are tried in turn, starting at a random one. Returns null if `change` returns null for all of them.
 */
export function changeOne(
  records: Buffer,
  chance: Chance,
  change: (entry: Buffer) => Buffer | null,
): Buffer | null {
  const { entries, rest } = entriesIn(records);
  const first = chance.below(Math.max(1, entries.length));
  for (let n = 0; n < entries.length; n += 1) {
    const index = (first + n) % entries.length;
    const entry = entries[index];
    const damaged = entry === undefined ? null : change(entry);
    if (damaged !== null) return Buffer.concat([...entries.with(index, damaged), rest]);
  }
  return null;
}
