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
 * The maximum size of one piece of padding in a Fetch response. Brokers since Kafka 2.0 send the size of the response
 * first, and down-convert the messages afterwards. If the converted messages turn out shorter, padding fills the gap.
 */
const MAX_FILLED_BYTES = 128 * 1024;

/**
 * Down-converts log data to a message format that the client can read. Throws an AppendRefusal for zstd, which the old
 * formats do not support.
 *
 * The data may end with an incomplete message or batch, because of the fetch size limit. The conversion drops that
 * incomplete entry. If the data has no complete entry at all, the result depends on the imitated release: it is empty
 * for Kafka 3.9, and is the unchanged input for all other releases.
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
 * Down-converts entries for Kafka 0.10. All their messages are re-encoded together, with the codec of the first entry.
 * If the first entry is uncompressed, the whole result is uncompressed.
 */
function mergedEntries(entries: readonly Buffer[], format: MessageFormat): Buffer[] {
  const groups = entries.map(messagesOf);
  const codec = groups[0]?.codec ?? NO_CODEC;
  const messages = groups.flatMap((group) => group.messages);
  return writeEntries(format, messages, { codec, appendTimeMs: null, leaderEpoch: -1 });
}

/**
 * Down-converts entries, and cuts or pads the result to a size that is fixed in advance. This imitates brokers since
 * Kafka 2.0, which send the size of a response before they have converted all of its entries.
 *
 * The fixed size is `storedBytes` or the size of the first converted entry, whichever is larger. A longer result is cut
 * off at that size. A shorter result is padded with bytes that look like an incomplete entry, which clients ignore.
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
 * Down-converts one message or record batch. A zstd batch cannot be converted, and normally causes an AppendRefusal.
 *
 * @param mayEnd - true if the Fetch response already has data, so that it can end before this entry. For a zstd batch,
 *   the function then returns null instead of throwing.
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
