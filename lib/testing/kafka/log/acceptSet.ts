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
  /** The format of the log. */
  readonly format: MessageFormat;
  readonly maxMessageBytes: number;
  /** Offset of the first new message. */
  readonly nextOffset: number;
  /** The broker's time if it replaces the producer's timestamps; otherwise null. */
  readonly appendTimeMs: number | null;
  /** Messages with a later timestamp are refused. */
  readonly latestTimestampMs: number;
  readonly leaderEpoch: number;
}

/**
 * Returns what brokers from 0.10 on store for a produced set whose entries have passed checkEntries(). Entries in the
 * log's format are stored as they are, with new offsets and timestamps; if they are compressed, only if their inner
 * offsets start at 0. Otherwise all messages are written again, together. Throws AppendRefusal.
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
      // The real broker has skipped keys and values by then, so it fails to write them again.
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

/** Sets offsets and timestamps of messages or batches that are not compressed. */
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

/** Sets offsets and timestamps of a compressed set. Returns null if its inner offsets do not start at 0. */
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

/** Checks all messages of an entry. Throws AppendRefusal for what clients may not send. */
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

/** A message of an entry. The message itself is created only when it is needed. */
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
  // From 3.9 on, Kafka checks who set the timestamp only if it does not check the timestamp itself.
  const isSeen = !isSince(generation, '3.9') || appendTimeMs !== null || timestampMs === NO_TIMESTAMP;
  if (isAppendTime && isSeen)
    throw new AppendRefusal('INVALID_TIMESTAMP', 'only brokers may set append times');
}

/** Limit for compressed sets inside compressed sets, because each level needs a stack frame. */
const MAX_NESTED = 8;

interface OldAcceptance {
  readonly generation: Generation;
  readonly maxMessageBytes: number;
  /** Offset of the first new message. */
  readonly nextOffset: number;
}

/**
 * Returns what brokers before 0.10 store for a produced set. Plain messages are stored as they are, with new offsets.
 * If any message is compressed, all go into one new compressed set, because the offsets are inside. The messages are
 * not checked.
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

/** Kafka 0.8 opens compressed sets inside compressed sets; 0.9 stores them as messages. */
function openedEntries(entry: Buffer, generation: Generation, depth: number): Buffer[] {
  if (codecOfEntry(entry) === NO_CODEC || (generation === '0.9' && depth > 0)) return [entry];
  if (depth === MAX_NESTED) throw new AppendRefusal('CORRUPT_MESSAGE', 'too many nested sets');
  const set = readMessage(entry);
  if (set.format !== 0 || set.value === null || (set.codec === LZ4 && !hasOldHeader(set.value))) {
    throw new AppendRefusal('UNKNOWN_SERVER_ERROR', 'a compressed set that cannot be opened');
  }
  return compressedEntries(set).flatMap((inner) => openedEntries(inner, generation, depth + 1));
}
