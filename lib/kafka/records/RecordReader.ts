import { headerName } from './headerName';
import type { InflatedSet } from './InflatedSet';
import {
  MISSING,
  NO_HEADERS,
  type CurrentMessage,
  type MessageHeader,
  type MessageRun,
} from './MessageFields';
import { MessageReadError } from './MessageReadError';
import type { SetBytes } from './SetBytes';

/** The fields of a batch that apply to all of its records. */
export interface RecordBase {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly timestamp: number;
  /** The log append time, which applies to all records of the batch. Null if each record has its own timestamp. */
  readonly appendTimestamp: number | null;
}

/** The minimum size of a record header: one byte each for the key length and the value length. */
const MIN_HEADER_BYTES = 2;
const SEVEN_BITS = 0x7f;
const MORE_BIT = 0x80;
/**
 * The size limits of varints: a 32-bit varint has at most 5 bytes, and a 64-bit varint at most 10. In a varint of
 * maximum length, the last byte may use only the bits that still fit into the number.
 */
const MAX_BYTES_32 = 5;
const LAST_SHIFT_32 = 28;
const LAST_BITS_32 = 0x0f;
const LAST_POWER_64 = 63;
const LAST_BITS_64 = 1;
/**
 * The value that `shortVarint` returns if a varint has more than two bytes. The fast path already rejects negative
 * sizes and decreasing offsets, and a large negative value fails those checks. Only the timestamp delta, which may be
 * negative, must be compared with this value.
 */
const LONG = -(2 ** 29);

/**
 * Reads the records of a batch (format 2) one by one. A record consists of its length, attributes (int8, unused),
 * timestamp delta, offset delta, key length, key, value length, value, number of headers, and headers. All other
 * numbers are varints.
 */
export class RecordReader implements MessageRun {
  #source: SetBytes;
  #bytes: Buffer;
  /**
   * The decompressed data if the batch is compressed, and null otherwise. To save memory, it may hold only a part of
   * the records at a time.
   */
  readonly set: InflatedSet | null;
  readonly #base: RecordBase;
  /** `#at` is the position of the next byte to read, and `#end` is the position at which the records end. */
  #at: number;
  #end: number;
  /** The number of records that have not been read yet. */
  #left: number;
  /** The offset of the last record that was read or skipped. */
  #offset: number;
  /**
   * True while the fields of a record are being read, after its offset and length were found valid. An error at that
   * point affects only this record, not the rest of the batch.
   */
  #isInside = false;
  /** True if `#source` contains all records of the batch and will not be replaced. The fast path requires this. */
  #hasFinalBytes: boolean;

  constructor(
    source: SetBytes,
    start: number,
    end: number,
    count: number,
    base: RecordBase,
    set: InflatedSet | null = null,
  ) {
    this.set = set;
    this.#hasFinalBytes = set === null;
    this.#source = source;
    this.#bytes = source.bytes;
    this.#base = base;
    this.#at = start;
    this.#end = end;
    this.#left = count;
    this.#offset = base.firstOffset - 1;
    if (count < 0 || (count === 0 && start !== end)) {
      throw this.#brokenBatch(`its header claims ${count} records in ${end - start} bytes`);
    }
  }

  /** Stores the next record whose offset is at least `from` in `into`. Returns false if no record is left. */
  next(into: CurrentMessage, from: number): boolean {
    return this.#left > 0 && (this.#readUsual(into, from) || this.#readAny(into, from));
  }

  /**
   * The fast path of `next`: reads a well-formed record whose varints have at most two bytes. For any other record, it
   * changes nothing and returns false.
   */
  #readUsual(into: CurrentMessage, from: number): boolean {
    if (!this.#hasFinalBytes) return false;
    const bytes = this.#bytes;
    let at = this.#at;
    const lengthBytes = shortVarint(bytes, at);
    at = afterShortVarint(bytes, at);
    const end = at + lengthBytes;
    at += 1; // Skip the unused attributes byte.
    const timestampDelta = shortVarint(bytes, at);
    at = afterShortVarint(bytes, at);
    const offset = this.#base.firstOffset + shortVarint(bytes, at);
    at = afterShortVarint(bytes, at);
    const keyBytes = shortVarint(bytes, at);
    const keyAt = afterShortVarint(bytes, at);
    at = keyAt + Math.max(0, keyBytes);
    const valueBytes = shortVarint(bytes, at);
    const valueAt = afterShortVarint(bytes, at);
    at = valueAt + Math.max(0, valueBytes);
    if (timestampDelta === LONG || keyBytes < MISSING || valueBytes < MISSING) return false;
    if (at >= end || end > this.#end) return false;
    if (offset <= this.#offset || offset > this.#base.lastOffset || offset < from) return false;
    if (this.#left === 1 ? end !== this.#end : offset === this.#base.lastOffset) return false;
    this.#left -= 1;
    this.#offset = offset;
    into.keyAt = keyAt;
    into.keyBytes = keyBytes;
    into.valueAt = valueAt;
    into.valueBytes = valueBytes;
    this.#at = at;
    this.#complete(into, end, timestampDelta);
    return true;
  }

  #readAny(into: CurrentMessage, from: number): boolean {
    const { set } = this;
    while (this.#left > 0) {
      if (set?.lacks(this.#at + MAX_BYTES_32)) this.#follow(set, set.restore());
      const lengthBytes = this.#varint(this.#end);
      if (set?.lacks(this.#at + lengthBytes)) this.#follow(set, set.restore());
      const end = this.#at + lengthBytes;
      // Check that the record fits into the batch. The last record must end exactly at the end of the batch.
      if (lengthBytes < 0 || end > this.#end || (this.#left === 1 && end !== this.#end)) {
        throw this.#brokenBatch(
          `a record claims ${lengthBytes} bytes, but ${this.#end - this.#at} bytes are left for ${this.#left} records`,
        );
      }
      this.#at += 1; // Skip the unused attributes byte.
      const timestampDelta = this.#varlong(end);
      const offset = this.#base.firstOffset + this.#varint(end);
      if (offset <= this.#offset || offset > this.#base.lastOffset) {
        throw this.#brokenBatch(`offset ${offset} follows ${this.#offset}`);
      }
      if (offset === this.#base.lastOffset && this.#left > 1) {
        throw this.#brokenBatch(`${this.#left - 1} records follow the last offset in its header`);
      }
      this.#left -= 1;
      this.#offset = offset;
      if (offset >= from) {
        const shift = set?.needsTrim ? this.#follow(set, set.trim(this.#at, end)) : 0;
        this.#readFields(into, end + shift);
        this.#complete(into, end + shift, timestampDelta);
        return true;
      }
      this.#at = end;
    }
    return false;
  }

  /**
   * Switches this reader to a new buffer of decompressed records, after `InflatedSet.trim` or `InflatedSet.restore` has
   * replaced the old one. Adds `shift` to the read positions, and returns `shift`.
   */
  #follow({ source, needsTrim }: InflatedSet, shift: number): number {
    this.#source = source;
    this.#bytes = source.bytes;
    this.#hasFinalBytes = !needsTrim && source.sharing !== 'copies';
    this.#at += shift;
    this.#end += shift;
    return shift;
  }

  #readFields(into: CurrentMessage, end: number): void {
    this.#isInside = true;
    into.keyBytes = this.#skipField(end);
    into.keyAt = this.#at - into.keyBytes;
    into.valueBytes = this.#skipField(end);
    into.valueAt = this.#at - into.valueBytes;
  }

  /** Finishes a record whose key and value have been read: sets its offset and timestamp, and reads its headers. */
  #complete(into: CurrentMessage, end: number, timestampDelta: number): void {
    const { timestamp, appendTimestamp } = this.#base;
    into.offset = this.#offset;
    // Assign `source` only if it has changed. Storing a reference to a new object in a long-lived object is slow,
    // because it triggers the write barrier of V8's garbage collector.
    if (into.source !== this.#source) into.source = this.#source;
    // This uses if/else instead of `appendTimestamp ?? timestamp + timestampDelta`, for which V8 may allocate a heap
    // number.
    if (appendTimestamp === null) into.timeMs = timestamp + timestampDelta;
    else into.timeMs = appendTimestamp;
    into.timestampType = appendTimestamp === null ? 'create' : 'append';
    into.headers = this.#at + 1 === end && this.#bytes[this.#at] === 0 ? NO_HEADERS : this.#headers(end);
    this.#at = end;
    this.#isInside = false;
  }

  /** Skips a field that is prefixed with its length. Returns the length, or `MISSING` if the field is null. */
  #skipField(end: number): number {
    const sizeBytes = this.#varint(end);
    if (sizeBytes === MISSING) return MISSING;
    const from = this.#at;
    const to = from + sizeBytes;
    if (sizeBytes < 0 || to > end)
      throw this.#brokenRecord(`a field claims ${sizeBytes} bytes, but ${end - from} are left`);
    this.#at = to;
    return sizeBytes;
  }

  #headers(end: number): readonly MessageHeader[] {
    this.#isInside = true;
    const count = this.#varint(end);
    if (count < 0 || count * MIN_HEADER_BYTES > end - this.#at) {
      throw this.#brokenRecord(`it claims ${count} headers, but ${end - this.#at} bytes are left`);
    }
    const headers = new Array<MessageHeader>(count);
    for (let index = 0; index < count; index++) {
      const keyBytes = this.#skipField(end);
      if (keyBytes === MISSING) throw this.#brokenRecord('a header without a key');
      const key = headerName(this.#bytes, this.#at - keyBytes, this.#at);
      const valueBytes = this.#skipField(end);
      const value =
        valueBytes === MISSING ? null : this.#source.shareSmall(this.#at - valueBytes, valueBytes);
      headers[index] = { key, value };
    }
    if (this.#at !== end) throw this.#brokenRecord(`${end - this.#at} bytes follow its last field`);
    return count === 0 ? NO_HEADERS : headers;
  }

  /**
   * Reads a 32-bit varint. It has seven bits per byte, lowest bits first, and is zigzag encoded: 0, -1, 1, -2 … are
   * stored as 0, 1, 2, 3 ….
   */
  #varint(end: number): number {
    const bytes = this.#bytes;
    let at = this.#at;
    let value = 0;
    for (let shift = 0; at < end && shift <= LAST_SHIFT_32; shift += 7) {
      const byte = bytes[at++] ?? 0;
      if (shift === LAST_SHIFT_32 && byte > LAST_BITS_32) break;
      value |= (byte & SEVEN_BITS) << shift;
      if (byte < MORE_BIT) {
        this.#at = at;
        return (value >>> 1) ^ -(value & 1);
      }
    }
    throw this.#brokenNumber(at, end);
  }

  /** Reads a 64-bit varint. Values beyond 2^53 are approximate. */
  #varlong(end: number): number {
    const bytes = this.#bytes;
    let at = this.#at;
    // Read the sign from the first byte, because rounding may lose the lowest bit of a large value.
    const isNegative = ((bytes[at] ?? 0) & 1) === 1;
    let value = 0;
    let power = 1;
    for (let shift = 0; at < end && shift <= LAST_POWER_64; shift += 7) {
      const byte = bytes[at++] ?? 0;
      if (shift === LAST_POWER_64 && byte > LAST_BITS_64) break;
      value += (byte & SEVEN_BITS) * power;
      power *= SEVEN_BITS + 1;
      if (byte < MORE_BIT) {
        this.#at = at;
        return isNegative ? -(value + 1) / 2 : value / 2;
      }
    }
    throw this.#brokenNumber(at, end);
  }

  #brokenNumber(at: number, end: number): MessageReadError {
    const why = at >= end ? 'a record ends in the middle of a number' : 'a number has too many bits';
    return this.#isInside ? this.#brokenRecord(why) : this.#brokenBatch(why);
  }

  /** Creates an error that reports only the current record as unreadable. */
  #brokenRecord(why: string): MessageReadError {
    return new MessageReadError('MESSAGE_CORRUPT', why, this.#offset, this.#offset);
  }

  /** Creates an error that reports all remaining records of the batch as unreadable. */
  #brokenBatch(why: string): MessageReadError {
    return new MessageReadError('MESSAGE_CORRUPT', why, this.#offset + 1, this.#base.lastOffset);
  }
}

/** Reads a varint of one or two bytes. Returns `LONG` if the varint is longer, or extends beyond the end of `bytes`. */
function shortVarint(bytes: Buffer, at: number): number {
  let value = bytes[at] ?? MORE_BIT;
  if (value >= MORE_BIT) {
    const second = bytes[at + 1] ?? MORE_BIT;
    if (second >= MORE_BIT) return LONG;
    value = (value & SEVEN_BITS) | (second << 7);
  }
  return (value >>> 1) ^ -(value & 1);
}

function afterShortVarint(bytes: Buffer, at: number): number {
  return at + 1 + ((bytes[at] ?? 0) >>> 7);
}
