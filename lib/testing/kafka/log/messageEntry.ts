import { crc32 } from '../../../kafka/records/crc32';
import { AppendRefusal } from './AppendRefusal';
import { inflated, NO_CODEC } from './codecs';
import {
  APPEND_TIME_BIT,
  CODEC_BITS,
  ENTRY_HEADER_BYTES,
  type LoggedMessage,
  MAGIC_AT,
  NO_TIMESTAMP,
  readInt64,
  SIZE_AT,
  splitEntries,
  viewOf,
  writeInt64,
} from './entryLayout';

/*
 * Layout of a message in format 0 or 1, after its offset and size: CRC-32 of the remaining bytes (int32), magic (int8),
 * attributes (int8), timestamp (int64, only in format 1), key, value.
 */
const CRC_AT = 12;
export const MESSAGE_ATTRIBUTES_AT = 17;
const TIMESTAMP_AT = 18;
const TIMESTAMP_BYTES = 8;
const LENGTH_BYTES = 4;

/** A decoded message of format 0 or 1, including the fields that are specific to those formats. */
export interface MessageInEntry extends LoggedMessage {
  readonly format: 0 | 1;
  /** The id of the compression codec. If it is not 0, the message's value is a compressed message set. */
  readonly codec: number;
  /** True if the broker set the timestamp. */
  readonly isAppendTime: boolean;
}

interface MessageToWrite {
  readonly offset: number;
  readonly codec: number;
  readonly isAppendTime: boolean;
  readonly timestampMs: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

/**
 * Decodes a message of format 0 or 1. Its offset is returned as stored, so it may be relative if the message comes from
 * a compressed message set. Throws an AppendRefusal if the key or value extends beyond the end of the message.
 */
export function readMessage(entry: Buffer): MessageInEntry {
  const format = entry.readInt8(MAGIC_AT);
  if (format !== 0 && format !== 1)
    throw new AppendRefusal('CORRUPT_MESSAGE', `a message of format ${format}`);
  const attributes = entry.readInt8(MESSAGE_ATTRIBUTES_AT);
  const keyAt = format === 0 ? TIMESTAMP_AT : TIMESTAMP_AT + TIMESTAMP_BYTES;
  const key = sizedBytes(entry, keyAt);
  const value = sizedBytes(entry, keyAt + LENGTH_BYTES + (key?.length ?? 0));
  return {
    offset: readInt64(entry, 0),
    timestampMs: readTimestamp(entry),
    isAppendTime: format === 1 && (attributes & APPEND_TIME_BIT) !== 0,
    headers: [],
    format,
    codec: attributes & CODEC_BITS,
    key,
    value,
  };
}

function sizedBytes(entry: Buffer, at: number): Buffer | null {
  if (at + LENGTH_BYTES > entry.length) throw new AppendRefusal('CORRUPT_MESSAGE', 'an incomplete message');
  const sizeBytes = entry.readInt32BE(at);
  if (sizeBytes < 0) return null;
  const start = at + LENGTH_BYTES;
  if (sizeBytes > entry.length - start) {
    throw new AppendRefusal(
      'CORRUPT_MESSAGE',
      `a key or value of ${sizeBytes} bytes, which exceeds the message`,
    );
  }
  return entry.subarray(start, start + sizeBytes);
}

/**
 * Returns the timestamp of a message, or -1 for format 0. No bounds check is needed, because even the smallest valid
 * entry is long enough to contain the timestamp field.
 */
export function readTimestamp(entry: Buffer): number {
  return entry.readInt8(MAGIC_AT) === 0 ? NO_TIMESTAMP : readInt64(entry, TIMESTAMP_AT);
}

export function hasValidMessageCrc(entry: Buffer): boolean {
  return entry.readInt32BE(CRC_AT) === crc32(entry, viewOf(entry), MAGIC_AT, entry.length);
}

export function writeMessage(format: 0 | 1, message: MessageToWrite): Buffer {
  const { key, value } = message;
  const keyAt = format === 0 ? TIMESTAMP_AT : TIMESTAMP_AT + TIMESTAMP_BYTES;
  const valueAt = keyAt + LENGTH_BYTES + (key?.length ?? 0);
  const entry = Buffer.allocUnsafe(valueAt + LENGTH_BYTES + (value?.length ?? 0));
  writeInt64(entry, message.offset, 0);
  entry.writeInt32BE(entry.length - ENTRY_HEADER_BYTES, SIZE_AT);
  entry.writeInt8(format, MAGIC_AT);
  entry.writeInt8(message.codec, MESSAGE_ATTRIBUTES_AT);
  putSized(entry, key, keyAt);
  putSized(entry, value, valueAt);
  if (format === 0) setMessageCrc(entry);
  else setMessageTime(entry, message.timestampMs, message.isAppendTime);
  return entry;
}

function putSized(entry: Buffer, bytes: Buffer | null, at: number): void {
  entry.writeInt32BE(bytes?.length ?? -1, at);
  bytes?.copy(entry, at + LENGTH_BYTES);
}

/** Sets the timestamp and the LogAppendTime flag of a format 1 message, and updates its checksum. */
export function setMessageTime(entry: Buffer, timestampMs: number, isAppendTime: boolean): void {
  writeInt64(entry, timestampMs, TIMESTAMP_AT);
  const others = entry.readInt8(MESSAGE_ATTRIBUTES_AT) & ~APPEND_TIME_BIT;
  entry.writeInt8(others | (isAppendTime ? APPEND_TIME_BIT : 0), MESSAGE_ATTRIBUTES_AT);
  setMessageCrc(entry);
}

function setMessageCrc(entry: Buffer): void {
  entry.writeInt32BE(crc32(entry, viewOf(entry), MAGIC_AT, entry.length), CRC_AT);
}

/**
 * Decompresses a wrapper message of format 0 or 1. Returns the inner messages with the absolute offsets and the
 * timestamps that a consumer would see. Throws an AppendRefusal for a message set that Kafka 0.10 and later reject.
 */
export function innerMessages(wrapper: MessageInEntry): MessageInEntry[] {
  const entries = compressedEntries(wrapper);
  if (entries.length === 0) throw new AppendRefusal('INVALID_RECORD', 'a compressed set without messages');
  const messages = entries.map((entry) => {
    const message = readMessage(entry);
    if (message.format !== wrapper.format) {
      throw new AppendRefusal('INVALID_RECORD', `format ${message.format} inside format ${wrapper.format}`);
    }
    if (message.codec !== NO_CODEC)
      throw new AppendRefusal('INVALID_RECORD', 'a compressed set inside another');
    if (!hasValidMessageCrc(entry)) throw new AppendRefusal('CORRUPT_MESSAGE', 'a wrong checksum inside');
    return message;
  });
  if (wrapper.format === 0) return messages;
  const base = baseOffset(wrapper.offset, messages.at(-1)?.offset ?? 0);
  const { isAppendTime } = wrapper;
  return messages.map((message) => ({
    ...message,
    offset: base + message.offset,
    timestampMs: isAppendTime ? wrapper.timestampMs : message.timestampMs,
    isAppendTime,
  }));
}

/** Decompresses a wrapper message, and returns the raw bytes of each inner message. */
export function compressedEntries({ codec, format, value }: MessageInEntry): Buffer[] {
  if (value === null) throw new AppendRefusal('INVALID_RECORD', 'a compressed set without a value');
  return splitEntries(inflated(codec, format, value));
}

/**
 * Returns the base offset of a compressed message set of format 1. The inner messages of such a set have offsets that
 * are relative to this base.
 *
 * The wrapper message normally carries the absolute offset of the last inner message, so the base is `wrapperOffset`
 * minus that message's relative offset. Some producers leave the wrapper's offset at 0, and the base is then 0.
 */
function baseOffset(wrapperOffset: number, lastInside: number): number {
  if (wrapperOffset === 0) return 0;
  if (wrapperOffset < lastInside)
    throw new AppendRefusal('INVALID_RECORD', 'the offset of the wrapper is too small');
  return wrapperOffset - lastInside;
}
