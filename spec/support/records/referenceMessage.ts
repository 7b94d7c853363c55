import { crc32 } from './checksums';
import { DecodingError } from './DecodingError';
import type { ReferenceMessage } from './referenceDecoder';
import { SlowReader, Unreadable } from './SlowReader';

const MAX_OFFSET = BigInt(Number.MAX_SAFE_INTEGER) - 1n;
const MAX_EXACT = BigInt(Number.MAX_SAFE_INTEGER);
const MIN_MESSAGE_BYTES = 14n;

/**
 * The timestamp fields of a compressed wrapper message of format 1. With LogAppendTime, they also apply to the messages
 * inside the wrapper.
 */
export type TimeOfWrapper = Pick<ReferenceMessage, 'timestamp' | 'isTimeExact' | 'timestampType'>;

export interface Entry {
  /** The compression codec. If it is not 0, the message is a wrapper, and its value is a compressed message set. */
  readonly codec: number;
  readonly magic: 0 | 1;
  readonly message: ReferenceMessage;
}

/** Reads one entry of format 0 or 1: offset, size, checksum, magic, attributes, timestamp (format 1), key and value. */
export function readEntry(entry: Buffer, offset: bigint, wrapper: TimeOfWrapper | null): Entry {
  // `lost` is the offset range that an error reports as unreadable if this entry is damaged. For a compressed set, the
  // start of the range is unknown (null), because the wrapper has only the offset of its last inner message.
  const lost = { firstOffset: (entry.readUInt8(17) & 7) === 0 ? offset : null, lastOffset: offset };
  const reader = new SlowReader(entry.subarray(12));
  const checksum = BigInt.asUintN(32, reader.int(4));
  if (checksum !== BigInt(crc32(reader.bytes.subarray(4)))) {
    throw new DecodingError('MESSAGE_CORRUPT', 'a wrong checksum', { ...lost, isChecksum: true });
  }
  const magic = Number(reader.int(1));
  if (magic !== 0 && magic !== 1) throw new DecodingError('FORMAT_UNSUPPORTED', `format ${magic}`, lost);
  try {
    const attributes = reader.int(1);
    const own = magic === 1 ? reader.int(8) : null;
    const key = reader.sized(reader.int(4));
    const value = reader.sized(reader.int(4));
    if (reader.left > 0) throw new Unreadable('bytes after the value');
    const time = timeOf(own, (attributes & 8n) !== 0n, wrapper);
    return { codec: Number(attributes & 7n), magic, message: { offset, key, value, ...time, headers: [] } };
  } catch (error) {
    if (error instanceof Unreadable) throw new DecodingError('MESSAGE_CORRUPT', error.message, lost);
    throw error;
  }
}

/**
 * Returns the timestamp of a message. Inside a wrapper of format 1, the wrapper determines the timestamp type. With
 * LogAppendTime, the wrapper's timestamp applies to all messages inside.
 */
function timeOf(own: bigint | null, isAppend: boolean, wrapper: TimeOfWrapper | null): TimeOfWrapper {
  if (own === null) return { timestamp: null, isTimeExact: true, timestampType: null };
  if (wrapper?.timestampType === 'append') {
    const { timestamp, isTimeExact, timestampType } = wrapper;
    return { timestamp, isTimeExact, timestampType };
  }
  const timestampType = wrapper === null ? (isAppend ? 'append' : 'create') : 'create';
  const isTimeExact = own <= MAX_EXACT && own >= -MAX_EXACT;
  return { timestamp: own === -1n ? null : own, isTimeExact, timestampType };
}

/**
 * Splits the decompressed value of a wrapper message into its inner messages, and returns them with absolute offsets.
 *
 * In format 1, the stored offsets are relative, and the wrapper has the absolute offset of the last message. For
 * example, 0, 1 and 2 in a wrapper at offset 12 become 10, 11 and 12. In format 0, or if the wrapper's offset is 0, the
 * stored offsets are already absolute.
 */
export function readInnerSet(
  bytes: Buffer,
  wrapperMagic: 0 | 1,
  wrapperOffset: bigint,
): { readonly entry: Buffer; readonly offset: bigint }[] {
  const damaged = (why: string): DecodingError =>
    new DecodingError('MESSAGE_CORRUPT', why, { firstOffset: null, lastOffset: wrapperOffset });
  const reader = new SlowReader(bytes);
  const entries: { entry: Buffer; offset: bigint }[] = [];
  let last = -1n;
  while (reader.left > 0) {
    const from = reader.at;
    try {
      const offset = reader.int(8);
      const size = reader.int(4);
      if (size < MIN_MESSAGE_BYTES) throw new Unreadable(`an entry of ${size} bytes`);
      reader.take(size);
      if (offset <= last || offset > MAX_OFFSET) throw new Unreadable(`offset ${offset} after ${last}`);
      entries.push({ entry: bytes.subarray(from, reader.at), offset });
      last = offset;
    } catch (error) {
      if (error instanceof Unreadable) throw damaged(error.message);
      throw error;
    }
  }
  if (last === -1n) throw damaged('an empty set');
  if (wrapperOffset === 0n) return entries;
  if (last > wrapperOffset) throw damaged('an offset above that of the wrapper');
  const base = wrapperMagic === 0 ? 0n : wrapperOffset - last;
  return entries.map(({ entry, offset }) => ({ entry, offset: base + offset }));
}
