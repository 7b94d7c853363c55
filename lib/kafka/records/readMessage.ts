import { hasValidCrc } from './messageChecksums';
import { MISSING, NO_HEADERS, type CurrentMessage } from './MessageFields';
import { APPEND_TIME_BIT, ATTRIBUTES_AT, CODEC_BITS, MAGIC_AT, readInt64 } from './messageFormat';
import { MessageReadError } from './MessageReadError';
import type { SetBytes } from './SetBytes';

/* Where a message's attributes end, counted from its offset field. The timestamp follows (in format 0, the key). */
const BODY_AT = 18;
const TIMESTAMP_BYTES = 8;

/**
 * Validates the message of format 0 or 1 at `source[at..end)`, and stores its fields in `into`. Returns the id of its
 * compression codec. If the id is not 0, the message is a wrapper whose value is a compressed message set.
 */
export function readMessage(
  source: SetBytes,
  at: number,
  end: number,
  offset: number,
  into: CurrentMessage,
): number {
  const { view } = source;
  const attributes = view.getInt8(at + ATTRIBUTES_AT);
  const codec = attributes & CODEC_BITS;
  // The first offset of a compressed set is unknown here, because the wrapper has only the last offset.
  const firstOffset = codec === 0 ? offset : null;
  if (!hasValidCrc(source, at, end)) {
    throw new MessageReadError('MESSAGE_CORRUPT', 'its checksum is wrong', firstOffset, offset);
  }
  const magic = view.getInt8(at + MAGIC_AT);
  if (magic !== 0 && magic !== 1) {
    const why = `its message format ${magic} is unknown`;
    throw new MessageReadError('FORMAT_UNSUPPORTED', why, firstOffset, offset);
  }
  const keyLengthAt = magic === 0 ? at + BODY_AT : at + BODY_AT + TIMESTAMP_BYTES;
  if (keyLengthAt + 8 > end) throw wrongLengths(firstOffset, offset);
  const keyAt = keyLengthAt + 4;
  const keyBytes = view.getInt32(keyLengthAt);
  const keyEnd = keyBytes > 0 ? keyAt + keyBytes : keyAt;
  if (keyBytes < -1 || keyEnd + 4 > end) throw wrongLengths(firstOffset, offset);
  const valueAt = keyEnd + 4;
  const valueBytes = view.getInt32(keyEnd);
  if (valueBytes < -1 || (valueBytes > 0 ? valueAt + valueBytes : valueAt) !== end) {
    throw wrongLengths(firstOffset, offset);
  }
  into.offset = offset;
  into.source = source;
  into.keyAt = keyAt;
  into.keyBytes = keyBytes;
  into.valueAt = valueAt;
  into.valueBytes = valueBytes;
  into.headers = NO_HEADERS;
  if (magic === 0) {
    into.timeMs = MISSING;
    into.timestampType = null;
  } else {
    into.timeMs = readInt64(view, at + BODY_AT);
    into.timestampType = (attributes & APPEND_TIME_BIT) === 0 ? 'create' : 'append';
  }
  return codec;
}

function wrongLengths(firstOffset: number | null, offset: number): MessageReadError {
  const why = 'its lengths do not match its size';
  return new MessageReadError('MESSAGE_CORRUPT', why, firstOffset, offset);
}
