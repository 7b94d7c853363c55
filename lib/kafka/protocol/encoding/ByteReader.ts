import { readInt64 } from '../../records/messageFormat';

const WORD = 0x1_0000_0000;
const NULL = -1;
const UUID_BYTES = 16;
const EMPTY = Buffer.alloc(0);

/**
 * Reads the fields of a request or a response. Every read is bounds-checked, and throws a RangeError if the data is
 * truncated or malformed.
 *
 * If a response exceeded the connection's size limit, only its beginning is available (`isCut`). Byte fields and arrays
 * then end with the available data instead of causing an error.
 */
export class ByteReader {
  readonly #bytes: Buffer;
  /** A view of `#bytes`, used because a DataView reads numbers faster than a Buffer does. */
  readonly #view: DataView;
  readonly version: number;
  /** True if the version being read is a flexible version, with compact lengths and tagged fields (KIP-482). */
  readonly isFlexible: boolean;
  /** True if the bytes are only the beginning of a response that exceeded the connection's size limit. */
  readonly isCut: boolean;
  /** The byte position of the next read. */
  #at = 0;

  constructor(bytes: Buffer, version = 0, isFlexible = false, isCut = false) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.version = version;
    this.isFlexible = isFlexible;
    this.isCut = isCut;
  }

  get remainingBytes(): number {
    return this.#bytes.length - this.#at;
  }

  /** Creates the error for malformed data, with the current byte position in its message. */
  malformed(why: string): RangeError {
    return new RangeError(`${why} at byte ${this.#at} of ${this.#bytes.length}`);
  }

  int8(): number {
    return this.#view.getInt8(this.#take(1));
  }

  int16(): number {
    return this.#view.getInt16(this.#take(2));
  }

  int32(): number {
    return this.#view.getInt32(this.#take(4));
  }

  /**
   * Reads an int64. Returns Infinity or -Infinity if a JavaScript number cannot hold the value exactly, so that a
   * rounded value is never mistaken for the real one.
   */
  int64(): number {
    const value = this.roundedInt64();
    return Number.isSafeInteger(value) ? value : value * Infinity;
  }

  roundedInt64(): number {
    return readInt64(this.#view, this.#take(8));
  }

  unsignedVarint(): number {
    let value = 0;
    for (let factor = 1; factor < WORD; factor *= 0x80) {
      const byte = this.int8();
      value += (byte & 0x7f) * factor;
      if (byte >= 0) return value;
    }
    throw this.malformed('a varint with too many bytes');
  }

  /** Reads a UUID and returns it in base64url, the form in which Kafka prints UUIDs. */
  uuid(): string {
    const at = this.#take(UUID_BYTES);
    return this.#bytes.toString('base64url', at, at + UUID_BYTES);
  }

  string(): string {
    const value = this.nullableString();
    if (value === null) throw this.malformed('null instead of a string');
    return value;
  }

  nullableString(): string | null {
    const sizeBytes = this.isFlexible ? this.unsignedVarint() - 1 : this.int16();
    if (sizeBytes === NULL) return null;
    if (sizeBytes < 0) throw this.malformed(`string length ${sizeBytes}`);
    const at = this.#take(sizeBytes);
    return this.#bytes.toString('utf8', at, at + sizeBytes);
  }

  /** Reads a length-prefixed byte field without copying it. A null field is returned as an empty Buffer. */
  bytes(): Buffer {
    return this.nullableBytes() ?? EMPTY;
  }

  nullableBytes(): Buffer | null {
    const sizeBytes = this.#length();
    if (sizeBytes === NULL) return null;
    return this.raw(this.isCut ? Math.min(sizeBytes, this.remainingBytes) : sizeBytes);
  }

  /** Reads the next `sizeBytes` bytes without copying them. */
  raw(sizeBytes: number): Buffer {
    if (sizeBytes < 0) throw this.malformed(`length ${sizeBytes}`);
    if (sizeBytes === 0) return EMPTY;
    const at = this.#take(sizeBytes);
    return this.#bytes.subarray(at, at + sizeBytes);
  }

  /**
   * Reads an array. Before allocating anything, it checks that the remaining bytes can hold the stated number of
   * entries.
   */
  array<T>(minEntryBytes: number, readEntry: (reader: this) => T): T[] {
    return this.#entries(this.#length(), minEntryBytes, readEntry);
  }

  nullableArray<T>(minEntryBytes: number, readEntry: (reader: this) => T): T[] | null {
    const count = this.#length();
    return count === NULL ? null : this.#entries(count, minEntryBytes, readEntry);
  }

  /** Reads the tagged fields that end a structure in flexible versions. Without `onField`, they are skipped. */
  tags(onField?: (tag: number, bytes: Buffer) => void): void {
    if (!this.isFlexible || this.#isAtCut()) return;
    for (let left = this.unsignedVarint(); left > 0; left -= 1) {
      const tag = this.unsignedVarint();
      const bytes = this.raw(this.unsignedVarint());
      onField?.(tag, bytes);
    }
  }

  #isAtCut(): boolean {
    return this.isCut && this.remainingBytes === 0;
  }

  #length(): number {
    return this.isFlexible ? this.unsignedVarint() - 1 : this.int32();
  }

  #entries<T>(count: number, minEntryBytes: number, readEntry: (reader: this) => T): T[] {
    if (count < 0 || (count * minEntryBytes > this.remainingBytes && !this.isCut)) {
      throw this.malformed(`array of ${count} entries, ${this.remainingBytes} bytes left`);
    }
    const entries: T[] = [];
    for (let i = 0; i < count && !this.#isAtCut(); i++) entries.push(readEntry(this));
    return entries;
  }

  #take(sizeBytes: number): number {
    const at = this.#at;
    if (sizeBytes > this.#bytes.length - at) {
      throw this.malformed(`${sizeBytes} bytes expected, ${this.#bytes.length - at} left`);
    }
    this.#at = at + sizeBytes;
    return at;
  }
}
