import { type Generation, isSince } from '../protocol/Generation';
import { AppendRefusal } from './AppendRefusal';
import { checkBatch, checkSize } from './checkEntries';
import { compressed, LZ4, NO_CODEC } from './codecs';
import { hasOldHeader } from './compression/lz4';
import {
  isExactTime,
  type LoggedMessage,
  MAGIC_AT,
  type MessageFormat,
  NO_TIMESTAMP,
  writeInt64,
} from './entryLayout';
import { compressedEntries, innerMessages, readMessage, setMessageTime, writeMessage } from './messageEntry';
import { codecOf, codecOfEntry } from './readEntry';
import { NO_PRODUCER, placeBatch, readBatchHeader, setBatchTime } from './recordBatch';
import { RecordCursor } from './RecordCursor';
import { writeEntries } from './writeEntries';

interface Acceptance {
  readonly generation: Generation;
  /** The message format in which the log stores messages. */
  readonly format: MessageFormat;
  readonly maxMessageBytes: number;
  /** The offset to assign to the first new message. */
  readonly nextOffset: number;
  /** The timestamp to give all messages if the topic uses LogAppendTime, and otherwise null. */
  readonly appendTimeMs: number | null;
  /** The largest timestamp that a message may have. Messages with a larger timestamp are rejected. */
  readonly latestTimestampMs: number;
  readonly leaderEpoch: number;
}

/**
 * Converts the messages or record batches of a Produce request into log entries, for Kafka 0.10 and later. The input
 * must have passed checkEntries(). Throws an AppendRefusal for invalid records.
 *
 * Normally, only the offsets and timestamps are updated. The input is decoded and re-encoded in these cases:
 * - Its message format differs from the log's format.
 * - It is compressed and has message format 0.
 * - It is compressed and consists of several entries.
 * - It is compressed, and the offsets inside it do not count up from 0.
 */
export function acceptSet(entries: readonly Buffer[], acceptance: Acceptance): Buffer[] {
  const { generation, format, maxMessageBytes } = acceptance;
  const codec = codecOf(entries);
  if (isSince(generation, '3.9')) checkOneBatch(entries, codec);
  const isOfFormat = entries.every((entry) => entry.readInt8(MAGIC_AT) === format);
  if (codec === NO_CODEC && isOfFormat) return placedEntries(entries, acceptance);
  const [first] = entries;
  if (codec !== NO_CODEC && isOfFormat && entries.length === 1 && first !== undefined && format > 0) {
    const placed = placedSet(first, acceptance);
    if (placed !== null) return [placed];
    if (isSince(generation, '3.9') && format === 2) {
      // Fail as a real broker does. The offsets in this compressed batch do not start at 0, so the batch would have to
      // be re-encoded. A real broker cannot re-encode it, because it skipped the keys and values during validation.
      throw new AppendRefusal('UNKNOWN_SERVER_ERROR', 'a compressed batch whose offsets do not start at 0');
    }
  }
  const rewritten = rewrittenSet(entries, codec, acceptance);
  for (const entry of rewritten) checkSize(entry, maxMessageBytes);
  return rewritten;
}

function checkOneBatch(entries: readonly Buffer[], codec: number): void {
  const formats = new Set(entries.map((entry) => entry.readInt8(MAGIC_AT)));
  if ((formats.has(2) || codec !== NO_CODEC) && entries.length > 1) {
    throw new AppendRefusal('INVALID_RECORD', `${entries.length} batches in one set`);
  }
  if (formats.size > 1) throw new AppendRefusal('INVALID_RECORD', 'two formats in one set');
}

/** Returns copies of uncompressed messages or batches, with their log offsets and timestamps filled in. */
function placedEntries(entries: readonly Buffer[], acceptance: Acceptance): Buffer[] {
  const { format, appendTimeMs, leaderEpoch } = acceptance;
  let offset = acceptance.nextOffset;
  return entries.map((entry) => {
    const { count, maxTimestampMs } = surveyed(entry, acceptance);
    const copy = Buffer.from(entry);
    if (format === 2) {
      placeBatch(copy, offset, leaderEpoch);
      setBatchTime(copy, appendTimeMs ?? maxTimestampMs, appendTimeMs !== null);
    } else {
      writeInt64(copy, offset, 0);
      if (format === 1 && appendTimeMs !== null) setMessageTime(copy, appendTimeMs, true);
    }
    offset += count;
    return copy;
  });
}

/**
 * Returns a copy of a compressed message set or batch, with its log offset and timestamp filled in. Returns null if the
 * offsets inside it do not count up from 0.
 */
function placedSet(entry: Buffer, acceptance: Acceptance): Buffer | null {
  const { count, maxTimestampMs, countsFromZero } = surveyed(entry, acceptance);
  if (!countsFromZero) return null;
  const { format, nextOffset, appendTimeMs, leaderEpoch } = acceptance;
  const copy = Buffer.from(entry);
  const timestampMs = appendTimeMs ?? maxTimestampMs;
  if (format === 2) {
    placeBatch(copy, nextOffset, leaderEpoch);
    setBatchTime(copy, timestampMs, appendTimeMs !== null);
  } else {
    writeInt64(copy, nextOffset + count - 1, 0);
    setMessageTime(copy, timestampMs, appendTimeMs !== null);
  }
  return copy;
}

interface Survey {
  readonly count: number;
  readonly maxTimestampMs: number;
  readonly countsFromZero: boolean;
}

/**
 * Validates all messages of an entry, and returns their count, their largest timestamp and whether their offsets count
 * up from 0. Throws an AppendRefusal for a message that clients may not send.
 */
function surveyed(entry: Buffer, acceptance: Acceptance): Survey {
  let count = 0;
  let maxTimestampMs = NO_TIMESTAMP;
  let countsFromZero = true;
  walk(entry, acceptance, ({ offset, timestampMs }) => {
    if (offset !== count) countsFromZero = false;
    maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
    count++;
  });
  return { count, maxTimestampMs, countsFromZero };
}

function rewrittenSet(entries: readonly Buffer[], codec: number, acceptance: Acceptance): Buffer[] {
  const { format, generation, nextOffset, appendTimeMs, leaderEpoch } = acceptance;
  const messages: LoggedMessage[] = [];
  for (const entry of entries) {
    walk(entry, acceptance, (place) => {
      messages.push({ ...place.message(), offset: nextOffset + messages.length });
    });
  }
  const [first] = entries;
  const producer = first?.readInt8(MAGIC_AT) === 2 ? readBatchHeader(first) : NO_PRODUCER;
  const keepsTimesInside = generation === '0.10.2';
  const traits = { codec, appendTimeMs, leaderEpoch, keepsTimesInside };
  return writeEntries(format, messages, traits, producer);
}

/** The offset and timestamp of a message inside an entry. The full message is decoded only if `message` is called. */
interface MessagePlace {
  readonly offset: number;
  readonly timestampMs: number;
  message(): LoggedMessage;
}

function walk(entry: Buffer, acceptance: Acceptance, visit: (place: MessagePlace) => void): void {
  if (entry.readInt8(MAGIC_AT) === 2) {
    const header = readBatchHeader(entry);
    checkBatch(header, acceptance.format);
    const cursor = new RecordCursor(entry, header);
    while (cursor.next()) {
      checkTime(cursor.timestampMs, header.isAppendTime, acceptance);
      visit(cursor);
    }
    return;
  }
  const outer = readMessage(entry);
  for (const message of outer.codec === NO_CODEC ? [outer] : innerMessages(outer)) {
    const { offset, timestampMs, isAppendTime } = message;
    checkTime(timestampMs, isAppendTime, acceptance);
    visit({ offset, timestampMs, message: () => message });
  }
}

function checkTime(
  timestampMs: number,
  isAppendTime: boolean,
  { generation, appendTimeMs, latestTimestampMs }: Acceptance,
): void {
  if (!isExactTime(timestampMs) || timestampMs > latestTimestampMs)
    throw new AppendRefusal('INVALID_TIMESTAMP', `invalid timestamp ${timestampMs}`);
  // Reject a message on which the producer has set the LogAppendTime flag. Kafka 3.9 and later check this flag only if
  // the topic uses LogAppendTime or the message has no timestamp. Earlier releases always check it.
  const isSeen = !isSince(generation, '3.9') || appendTimeMs !== null || timestampMs === NO_TIMESTAMP;
  if (isAppendTime && isSeen)
    throw new AppendRefusal('INVALID_TIMESTAMP', 'only brokers may set append times');
}

/** How deeply compressed message sets may be nested. The limit prevents a stack overflow while unpacking them. */
const MAX_NESTED = 8;

interface OldAcceptance {
  readonly generation: Generation;
  readonly maxMessageBytes: number;
  /** The offset to assign to the first new message. */
  readonly nextOffset: number;
}

/**
 * Converts the message set of a Produce request into log entries, for Kafka releases before 0.10. The individual
 * messages are not validated. If no message is compressed, only the offsets are updated. Otherwise, all messages are
 * recompressed into one new message set, because the offsets to update are inside the compressed data.
 */
export function acceptOldSet(entries: readonly Buffer[], acceptance: OldAcceptance): Buffer[] {
  const { generation, maxMessageBytes, nextOffset } = acceptance;
  const codec = codecOf(entries);
  if (codec === NO_CODEC) return numbered(entries, nextOffset);
  const opened = entries.flatMap((entry) => openedEntries(entry, generation, 0));
  if (opened.length === 0) return [];
  const wrapper = writeMessage(0, {
    offset: nextOffset + opened.length - 1,
    codec,
    isAppendTime: false,
    timestampMs: NO_TIMESTAMP,
    key: null,
    value: compressed(codec, 0, Buffer.concat(numbered(opened, nextOffset))),
  });
  checkSize(wrapper, maxMessageBytes);
  return [wrapper];
}

function numbered(entries: readonly Buffer[], firstOffset: number): Buffer[] {
  return entries.map((entry, index) => {
    const copy = Buffer.from(entry);
    writeInt64(copy, firstOffset + index, 0);
    return copy;
  });
}

/**
 * Decompresses an entry into its messages. Kafka 0.8 also unpacks nested compressed message sets, whereas 0.9 stores a
 * nested set as a single message.
 */
function openedEntries(entry: Buffer, generation: Generation, depth: number): Buffer[] {
  if (codecOfEntry(entry) === NO_CODEC || (generation === '0.9' && depth > 0)) return [entry];
  if (depth === MAX_NESTED) throw new AppendRefusal('CORRUPT_MESSAGE', 'too many nested sets');
  const set = readMessage(entry);
  if (set.format !== 0 || set.value === null || (set.codec === LZ4 && !hasOldHeader(set.value))) {
    throw new AppendRefusal('UNKNOWN_SERVER_ERROR', 'a compressed set that cannot be opened');
  }
  return compressedEntries(set).flatMap((inner) => openedEntries(inner, generation, depth + 1));
}
