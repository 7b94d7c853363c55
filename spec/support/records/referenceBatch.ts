import { crc32c } from './checksums';
import { DecodingError } from './DecodingError';
import type { ReferenceHeader, ReferenceMessage } from './referenceDecoder';
import type { ReferenceTransactions } from './ReferenceTransactions';
import { SlowReader, Unreadable } from './SlowReader';

const MAX_OFFSET = BigInt(Number.MAX_SAFE_INTEGER) - 1n;
const MAX_EXACT = BigInt(Number.MAX_SAFE_INTEGER);
const MIN_BATCH_BYTES = 61;
const CHECKED_FROM = 21;
const COUNT_AT = 57;

const CODEC_BITS = 0x07n;
const APPEND_TIME_BIT = 0x08n;
const TRANSACTIONAL_BIT = 0x10n;
const CONTROL_BIT = 0x20n;
const ABORT = 0;

/** A record that has been decoded only as far as its offset. `content` decodes the remaining fields. */
export interface PlacedRecord {
  readonly offset: bigint;
  content(): ReferenceMessage;
}

interface BatchContext {
  /** The offset of the next message or batch in the fetched bytes; null if it is missing or invalid. */
  readonly nextEntryOffset: bigint | null;
  /** The offset from which the caller wants records. Records below it are skipped. */
  readonly from: bigint;
  readonly transactions: ReferenceTransactions;
  readonly inflate: (codec: number, payload: Buffer) => Buffer;
}

const MAX_HEADERS = 10_000n;

interface BatchHeader {
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
  readonly attributes: bigint;
  readonly baseTimestamp: bigint;
  readonly maxTimestamp: bigint;
  readonly producerId: bigint;
  readonly count: bigint;
  readonly payload: Buffer;
}

/** The last offset of a batch; null if its header is invalid. */
export function lastOffsetOf(entry: Buffer): bigint | null {
  if (entry.length < MIN_BATCH_BYTES) return null;
  const delta = entry.readInt32BE(23);
  const last = entry.readBigInt64BE(0) + BigInt(delta);
  return delta < 0 || last > MAX_OFFSET ? null : last;
}

function readHeader(entry: Buffer): BatchHeader {
  const reader = new SlowReader(entry);
  const firstOffset = reader.int(8);
  reader.take(4 + 4 + 1 + 4); // size, leader epoch, magic, checksum
  const attributes = reader.int(2);
  const lastOffset = firstOffset + reader.int(4);
  const baseTimestamp = reader.int(8);
  const maxTimestamp = reader.int(8);
  const producerId = reader.int(8);
  reader.take(2 + 4); // producer epoch, base sequence
  const count = reader.int(4);
  const payload = reader.take(reader.left);
  return { firstOffset, lastOffset, attributes, baseTimestamp, maxTimestamp, producerId, count, payload };
}

/**
 * Yields the records of a batch (format 2) that an application should receive, in order. Throws a DecodingError at the
 * first record whose boundaries or offset cannot be trusted.
 */
export function* readBatch(entry: Buffer, context: BatchContext): Generator<PlacedRecord> {
  checkEntry(entry, context);
  const { transactions, inflate } = context;
  const header = readHeader(entry);
  // Skip an empty batch. Compaction can remove all records of a batch and keep its header, even for a control batch.
  if (header.count === 0n && header.payload.length === 0) return;
  const codec = Number(header.attributes & CODEC_BITS);
  const opened = (): Buffer => (codec === 0 ? header.payload : inflate(codec, header.payload));
  if ((header.attributes & CONTROL_BIT) !== 0n) {
    if (!transactions.isEmpty && isAbortMarker(header, opened())) {
      transactions.marker(header.producerId, header.lastOffset);
    }
    return;
  }
  const isTransactional = (header.attributes & TRANSACTIONAL_BIT) !== 0n;
  if (isTransactional && transactions.isAborted(header.producerId, header.lastOffset)) return;
  if (header.lastOffset < context.from) return;
  yield* readRecords(header, opened());
}

/**
 * Whether the batch in `entry` is damaged but can be skipped, because all its records are below the requested offset
 * (`from`). The batch's own offsets may be corrupt, so its end is inferred from the offset of the next message or
 * batch.
 */
export function isOldDamage(entry: Buffer, { nextEntryOffset, from }: BatchContext): boolean {
  const isWhole = lastOffsetOf(entry) !== null && hasValidChecksum(entry);
  return !isWhole && nextEntryOffset !== null && nextEntryOffset <= from;
}

export function hasValidChecksum(entry: Buffer): boolean {
  return entry.readUInt32BE(17) === crc32c(entry.subarray(CHECKED_FROM));
}

function checkEntry(entry: Buffer, context: BatchContext): void {
  const firstOffset = entry.readBigInt64BE(0);
  const lastOffset = lastOffsetOf(entry);
  if (lastOffset === null) {
    throw new DecodingError('MESSAGE_CORRUPT', 'an invalid header', { firstOffset });
  }
  if (hasValidChecksum(entry)) return;
  const lost = { firstOffset, lastOffset: trustedLastOffset(entry, lastOffset, context) };
  throw new DecodingError('MESSAGE_CORRUPT', 'a wrong checksum', { ...lost, isChecksum: true });
}

/**
 * Estimates the last offset of a batch whose checksum is wrong. The header of such a batch may be corrupt, so the
 * estimate is the lowest of these values:
 *
 * - `stated`, the last offset according to the header.
 * - The offset just before the next message or batch.
 * - The last offset implied by the record count. This is too low for a compacted batch, which has fewer records than
 *   offsets, so it is ignored if it is below the requested offset (`from`).
 */
function trustedLastOffset(entry: Buffer, stated: bigint, { nextEntryOffset, from }: BatchContext): bigint {
  const firstOffset = entry.readBigInt64BE(0);
  const counted = firstOffset + BigInt(entry.readInt32BE(COUNT_AT)) - 1n;
  const limits = [stated];
  if (nextEntryOffset !== null) limits.push(nextEntryOffset - 1n);
  if (counted >= from) limits.push(counted);
  const min = limits.reduce((one, other) => (one < other ? one : other));
  return min < firstOffset ? firstOffset : min;
}

/** Whether a control batch is an abort marker. A marker's key holds a version and a type, of two bytes each. */
function isAbortMarker(header: BatchHeader, payload: Buffer): boolean {
  const [marker] = readRecords(header, payload);
  const key = marker?.content().key ?? null;
  return key !== null && key.length >= 4 && key.readInt16BE(2) === ABORT;
}

function* readRecords(header: BatchHeader, payload: Buffer): Generator<PlacedRecord> {
  const reader = new SlowReader(payload);
  const { firstOffset, lastOffset, count } = header;
  let before = firstOffset - 1n;
  /**
   * Creates the error for damage after which the next record cannot be located. The error reports the rest of the batch
   * as lost.
   */
  const lost = (why: string): DecodingError =>
    new DecodingError('MESSAGE_CORRUPT', why, { firstOffset: before + 1n, lastOffset });
  if (count < 0n || (count === 0n && payload.length > 0)) {
    throw lost(`${count} records in ${payload.length} bytes`);
  }
  for (let left = count; left > 0n; left -= 1n) {
    let record: PlacedRecord;
    try {
      record = placeRecord(header, reader.take(reader.varint(32)));
    } catch (error) {
      if (error instanceof Unreadable) throw lost(error.message);
      throw error;
    }
    if (left === 1n && reader.left > 0) throw lost('bytes after the records');
    if (record.offset <= before || record.offset > lastOffset) throw lost(`offset ${record.offset}`);
    // This record claims the batch's last offset although more records follow, so its offset cannot be trusted.
    if (record.offset === lastOffset && left > 1n) throw lost('more records than offsets');
    before = record.offset;
    yield record;
  }
}

/** Decodes the fields of a record as far as its offset. The key, value and headers are decoded on demand. */
function placeRecord(header: BatchHeader, bytes: Buffer): PlacedRecord {
  const reader = new SlowReader(bytes);
  reader.take(1); // attributes
  const delta = reader.varint(64);
  const offset = header.firstOffset + reader.varint(32);
  const content = (): ReferenceMessage => {
    try {
      const key = reader.sized(reader.varint(32));
      const value = reader.sized(reader.varint(32));
      const headers = readHeaders(reader, offset);
      if (reader.left > 0) throw new Unreadable('bytes after the headers');
      return { offset, key, value, ...timeOf(header, delta), headers };
    } catch (error) {
      if (!(error instanceof Unreadable)) throw error;
      throw new DecodingError('MESSAGE_CORRUPT', error.message, { firstOffset: offset, lastOffset: offset });
    }
  };
  return { offset, content };
}

function readHeaders(reader: SlowReader, offset: bigint): ReferenceHeader[] {
  const count = reader.varint(32);
  if (count < 0n) throw new Unreadable(`${count} headers`);
  // A count whose headers cannot fit is damage, which the loop finds.
  if (count > MAX_HEADERS && 2n * count <= reader.left)
    throw new DecodingError('MESSAGE_TOO_LARGE', `${count} headers`, {
      firstOffset: offset,
      lastOffset: offset,
    });
  const headers: ReferenceHeader[] = [];
  for (let n = 0n; n < count; n += 1n) {
    const key = reader.take(reader.varint(32)).toString('utf8');
    headers.push({ key, value: reader.sized(reader.varint(32)) });
  }
  return headers;
}

function timeOf(
  { attributes, baseTimestamp, maxTimestamp }: BatchHeader,
  delta: bigint,
): Pick<ReferenceMessage, 'timestamp' | 'isTimeExact' | 'timestampType'> {
  const isAppend = (attributes & APPEND_TIME_BIT) !== 0n;
  const time = isAppend ? maxTimestamp : baseTimestamp + delta;
  const parts = isAppend ? [maxTimestamp] : [baseTimestamp, delta, time];
  return {
    timestamp: time === -1n ? null : time,
    isTimeExact: parts.every((part) => part <= MAX_EXACT && part >= -MAX_EXACT),
    timestampType: isAppend ? 'append' : 'create',
  };
}
