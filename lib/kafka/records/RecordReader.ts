import type { InflatedSet } from './InflatedSet';
import { NO_HEADERS, type MessageFields, type MessageHeader, type MessageRun } from './MessageFields';
import { MessageReadError } from './MessageReadError';

/** The fields of a batch that apply to all of its records. */
export interface RecordBase {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly timestamp: number;
  /** The broker's timestamp for all records; null if each record has its own. */
  readonly appendTimestamp: number | null;
}

/** One byte each for the key length and the value length. */
const MIN_HEADER_BYTES = 2;
const SEVEN_BITS = 0x7f;
const MORE_BIT = 0x80;
/** A 32-bit varint has at most 5 bytes, a 64-bit one 10. The last byte holds only the remaining bits. */
const MAX_BYTES_32 = 5;
const LAST_SHIFT_32 = 28;
const LAST_BITS_32 = 0x0f;
const LAST_POWER_64 = 63;
const LAST_BITS_64 = 1;

/**
 * Reads the records of a batch (format 2) one by one. A record consists of its length, attributes (int8, unused), timestamp
 * delta, offset delta, key length, key, value length, value, number of headers, and headers. All other numbers are varints.
 */
export class RecordReader implements MessageRun {
  #bytes: Buffer;
  /** Where the bytes come from, if the batch is compressed. They may then end before the records do. */
  readonly set: InflatedSet | null;
  readonly #base: RecordBase;
  /** Position of the next byte, and the end of the records. */
  #at: number;
  #end: number;
  /** Number of records left. */
  #left: number;
  /** Offset of the last record read, including skipped ones. */
  #offset: number;
  /** True inside a record whose offset and end are known, so that later records can be read even if this one is malformed. */
  #isInside = false;

  constructor(
    bytes: Buffer,
    start: number,
    end: number,
    count: number,
    base: RecordBase,
    set: InflatedSet | null = null,
  ) {
    this.set = set;
    this.#bytes = bytes;
    this.#base = base;
    this.#at = start;
    this.#end = end;
    this.#left = count;
    this.#offset = base.firstOffset - 1;
    if (count < 0 || (count === 0 && start !== end)) {
      throw this.#brokenBatch(`its header claims ${count} records in ${end - start} bytes`);
    }
  }

  /** Fills in the next record at or after offset `from`. Returns false after the last one. */
  next(into: MessageFields, from: number): boolean {
    const { set } = this;
    while (this.#left > 0) {
      if (set?.lacks(this.#at + MAX_BYTES_32)) this.#follow(set, set.restore());
      const lengthBytes = this.#varint(this.#end);
      if (set?.lacks(this.#at + lengthBytes)) this.#follow(set, set.restore());
      const end = this.#at + lengthBytes;
      // The last record must end exactly where the records end.
      if (lengthBytes < 0 || end > this.#end || (this.#left === 1 && end !== this.#end)) {
        throw this.#brokenBatch(
          `a record claims ${lengthBytes} bytes, but ${this.#end - this.#at} bytes are left for ${this.#left} records`,
        );
      }
      this.#at += 1; // attributes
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
        this.#read(into, end + shift, offset, timestampDelta);
        return true;
      }
      this.#at = end;
    }
    return false;
  }

  /** Continues in the new bytes of the set. Returns the shift. */
  #follow({ bytes }: InflatedSet, shift: number): number {
    this.#bytes = bytes;
    this.#at += shift;
    this.#end += shift;
    return shift;
  }

  #read(into: MessageFields, end: number, offset: number, timestampDelta: number): void {
    const { timestamp, appendTimestamp } = this.#base;
    into.offset = offset;
    this.#isInside = true;
    into.key = this.#sized(end);
    into.value = this.#sized(end);
    into.headers = this.#headers(end);
    this.#isInside = false;
    const time = appendTimestamp ?? timestamp + timestampDelta;
    into.timestamp = time === -1 ? null : time;
    into.timestampType = appendTimestamp === null ? 'create' : 'append';
    if (this.#at !== end) throw this.#brokenRecord(`${end - this.#at} bytes follow its last field`);
  }

  /** Reads length-prefixed bytes; null for length -1. */
  #sized(end: number): Buffer | null {
    const sizeBytes = this.#varint(end);
    if (sizeBytes === -1) return null;
    const from = this.#at;
    const to = from + sizeBytes;
    if (sizeBytes < 0 || to > end)
      throw this.#brokenRecord(`a field claims ${sizeBytes} bytes, but ${end - from} are left`);
    this.#at = to;
    return this.#bytes.subarray(from, to);
  }

  #headers(end: number): readonly MessageHeader[] {
    const count = this.#varint(end);
    if (count === 0) return NO_HEADERS;
    if (count < 0 || count * MIN_HEADER_BYTES > end - this.#at) {
      throw this.#brokenRecord(`it claims ${count} headers, but ${end - this.#at} bytes are left`);
    }
    const headers: MessageHeader[] = [];
    for (let index = 0; index < count; index++) {
      const key = this.#sized(end);
      if (key === null) throw this.#brokenRecord('a header without a key');
      headers.push({ key: key.toString('utf8'), value: this.#sized(end) });
    }
    return headers;
  }

  /** Reads a 32-bit varint: seven bits per byte, lowest first, zigzag encoded (0, -1, 1, -2 … are stored as 0, 1, 2, 3 …). */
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
    // The sum may round the lowest bit away.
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

  /** Only this record is lost. */
  #brokenRecord(why: string): MessageReadError {
    return new MessageReadError('MESSAGE_CORRUPT', why, this.#offset, this.#offset);
  }

  /** This record and all later ones are lost. */
  #brokenBatch(why: string): MessageReadError {
    return new MessageReadError('MESSAGE_CORRUPT', why, this.#offset + 1, this.#base.lastOffset);
  }
}
