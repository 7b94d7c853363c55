import type { Generation } from '../protocol/Generation';
import { AppendRefusal } from './AppendRefusal';
import { NO_CODEC, ZSTD } from './codecs';
import {
  ENTRY_HEADER_BYTES,
  MAGIC_AT,
  type MessageFormat,
  SIZE_AT,
  splitEntries,
  writeInt64,
} from './entryLayout';
import { codecOfEntry, messagesOf } from './readEntry';
import { readBatchHeader, RECORDS_AT } from './recordBatch';
import { writeEntries } from './writeEntries';

interface Conversion {
  readonly generation: Generation;
  /** The newest message format that the client can read. */
  readonly format: MessageFormat;
  /** The offset that the client requested. */
  readonly fromOffset: number;
}

/**
 * The maximum size of one piece of padding. Brokers since Kafka 2.0 announce the size of a response before they
 * down-convert its messages, and add padding if the converted messages are shorter.
 */
const MAX_FILLED_BYTES = 128 * 1024;

/**
 * Down-converts data that was read from a log to a message format that the client can read. Throws an AppendRefusal for
 * zstd, which the old formats do not support.
 *
 * The fetch size limit may have cut the last message or batch short. Such an incomplete entry is not converted, but
 * dropped. If it is the only entry, Kafka 3.9 returns nothing, and other releases return it unchanged.
 */
export function convertedSet(set: Buffer, conversion: Conversion): Buffer {
  const { generation, format } = conversion;
  const entries = splitEntries(set);
  if (generation === '3.9' && entries.length === 0) return set.subarray(0, 0);
  if (entries.every((entry) => entry.readInt8(MAGIC_AT) <= format)) return set;
  if (generation === '0.10.2') return Buffer.concat(mergedEntries(entries, format));
  if (generation === '3.9') return filledSet(set.length, entries, conversion);
  return Buffer.concat(entries.flatMap((entry) => convertedEntry(entry, conversion)));
}

/**
 * Down-converts one message or record batch. Messages before the requested offset are dropped, unless the entry is
 * compressed.
 */
function convertedEntry(entry: Buffer, { format, fromOffset }: Conversion): Buffer[] {
  const magic = entry.readInt8(MAGIC_AT);
  if (magic <= format) return [entry];
  if (magic === 2 && readBatchHeader(entry).isControl) return [];
  if (codecOfEntry(entry) === ZSTD) {
    throw new AppendRefusal('UNSUPPORTED_COMPRESSION_TYPE', 'old formats do not support zstd');
  }
  const { messages, codec, appendTimeMs } = messagesOf(entry);
  const wanted = codec === NO_CODEC ? messages.filter(({ offset }) => offset >= fromOffset) : messages;
  return wanted.length === 0 ? [] : writeEntries(format, wanted, { codec, appendTimeMs, leaderEpoch: -1 });
}

/**
 * Down-converts entries as Kafka 0.10 does, by re-encoding all their messages with the codec of the first entry. If the
 * first entry is uncompressed, so is the whole result.
 */
function mergedEntries(entries: readonly Buffer[], format: MessageFormat): Buffer[] {
  const groups = entries.map(messagesOf);
  const codec = groups[0]?.codec ?? NO_CODEC;
  const messages = groups.flatMap((group) => group.messages);
  return writeEntries(format, messages, { codec, appendTimeMs: null, leaderEpoch: -1 });
}

/**
 * Down-converts entries as brokers since Kafka 2.0 do. These brokers convert while they send, so they must announce the
 * size of the result before they know it. They announce the size of the stored data, or the size of the first converted
 * entry if that is larger.
 *
 * If the converted data is longer than announced, it is cut off. If it is shorter, it is padded with bytes that look
 * like an incomplete entry, which clients ignore.
 */
function filledSet(storedBytes: number, entries: readonly Buffer[], conversion: Conversion): Buffer {
  const parts: Buffer[] = [];
  let promisedBytes = 0;
  let sizeBytes = 0;
  for (const entry of entries) {
    const part = convertedOrNone(entry, conversion, parts.length > 0);
    if (part === null) break;
    if (part.length === 0) continue;
    if (parts.length === 0) promisedBytes = Math.max(storedBytes, part.length);
    parts.push(part);
    sizeBytes += part.length;
    if (sizeBytes >= promisedBytes) break;
  }
  if (parts.length === 0) promisedBytes = ENTRY_HEADER_BYTES;
  for (let left = promisedBytes - sizeBytes; left > 0; left -= MAX_FILLED_BYTES) parts.push(filler(left));
  return Buffer.concat(parts, promisedBytes);
}

/**
 * Down-converts one message or record batch. A zstd batch cannot be converted: the result for it is null if `mayEnd` is
 * true, and otherwise an AppendRefusal is thrown. `mayEnd` means that the response already has data, so it can end
 * before this batch.
 */
function convertedOrNone(entry: Buffer, conversion: Conversion, mayEnd: boolean): Buffer | null {
  if (mayEnd && codecOfEntry(entry) === ZSTD) return null;
  return Buffer.concat(convertedEntry(entry, conversion));
}

/**
 * Returns padding for a Fetch response. The padding looks like the start of a message whose declared size exceeds
 * `leftBytes`, so clients take it for an incomplete message and ignore it.
 */
function filler(leftBytes: number): Buffer {
  const entry = Buffer.alloc(Math.max(ENTRY_HEADER_BYTES, Math.min(leftBytes + 1, MAX_FILLED_BYTES)));
  writeInt64(entry, -1, 0);
  entry.writeInt32BE(Math.max(leftBytes + 1, RECORDS_AT), SIZE_AT);
  return entry;
}
