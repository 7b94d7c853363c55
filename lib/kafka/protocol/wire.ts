import { ConnectorError } from '../../common/errors';

/** A request of the Kafka protocol, and how to read its response. */
export interface KafkaRequest<T> {
  readonly apiKey: number;
  readonly apiVersion: number;
  /** Name and version for error messages, such as `Fetch v3`. */
  readonly name: string;
  /** How many bytes to read of a response that exceeds the connection's limit, before the connection is closed. Default: none. */
  readonly headBytes?: number;
  /** Writes the body. The connection adds the header. */
  write(writer: ByteWriter): void;
  /** Reads the whole body of the response, or the start of one that is too long. */
  read(reader: ByteReader): T;
}

const WORD = 0x1_0000_0000;
const FIRST_CAPACITY_BYTES = 256;
/** The longest string, whose length is an int16. */
const MAX_STRING_BYTES = 0x7fff;
const EMPTY = Buffer.alloc(0);

/** Writes a request into one growing buffer. */
export class ByteWriter {
  /** The bytes written so far, followed by free space. */
  #buffer = Buffer.allocUnsafe(FIRST_CAPACITY_BYTES);
  /** Number of bytes written. */
  #length = 0;

  #room(sizeBytes: number): number {
    const at = this.#length;
    const needed = at + sizeBytes;
    if (needed > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(Math.max(needed, this.#buffer.length * 2));
      this.#buffer.copy(larger, 0, 0, at);
      this.#buffer = larger;
    }
    this.#length = needed;
    return at;
  }

  #uint8(value: number): void {
    const at = this.#room(1); // may replace the buffer
    this.#buffer[at] = value;
  }

  int8(value: number): void {
    const at = this.#room(1);
    this.#buffer.writeInt8(value, at);
  }

  int16(value: number): void {
    const at = this.#room(2);
    this.#buffer.writeInt16BE(value, at);
  }

  int32(value: number): void {
    const at = this.#room(4);
    this.#buffer.writeInt32BE(value, at);
  }

  /** Writes any safe integer, including negative ones. */
  int64(value: number): void {
    if (!Number.isSafeInteger(value)) throw new RangeError(`not a safe integer: ${value}`);
    const at = this.#room(8);
    this.#buffer.writeInt32BE(Math.floor(value / WORD), at);
    this.#buffer.writeUInt32BE(((value % WORD) + WORD) % WORD, at + 4);
  }

  /** The length prefix counts UTF-8 bytes, not characters. */
  string(value: string): void {
    const sizeBytes = Buffer.byteLength(value, 'utf8');
    if (sizeBytes > MAX_STRING_BYTES) {
      throw new RangeError(`a string of ${sizeBytes} bytes is too long; the maximum is ${MAX_STRING_BYTES}`);
    }
    this.int16(sizeBytes);
    const at = this.#room(sizeBytes);
    this.#buffer.write(value, at, sizeBytes, 'utf8');
  }

  bytes(value: Buffer): void {
    this.int32(value.length);
    const at = this.#room(value.length);
    value.copy(this.#buffer, at);
  }

  nullableString(value: string | null): void {
    if (value === null) this.int16(-1);
    else this.string(value);
  }

  /** An unsigned varint. Flexible versions (KIP-482) use it for lengths, plus one so that 0 means null. */
  uvarint(value: number): void {
    let rest = value;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) this.#uint8((rest % 0x80) | 0x80);
    this.#uint8(rest);
  }

  compactString(value: string | null): void {
    if (value === null) this.uvarint(0);
    else this.compactBytes(Buffer.from(value, 'utf8'));
  }

  compactBytes(value: Buffer): void {
    this.uvarint(value.length + 1);
    const at = this.#room(value.length);
    value.copy(this.#buffer, at);
  }

  /** Flexible versions allow tagged fields at the end of every structure. This client sends none. */
  noTags(): void {
    this.uvarint(0);
  }

  /** Fills in a 4-byte length that was left open. */
  setInt32(value: number, at: number): void {
    this.#buffer.writeInt32BE(value, at);
  }

  get length(): number {
    return this.#length;
  }

  /** A view of the bytes written. Write nothing more afterwards. */
  toBuffer(): Buffer {
    return this.#buffer.subarray(0, this.#length);
  }
}

/**
 * Reads a response. Every read is checked, so a truncated or malformed response is a `BROKER_ERROR`.
 *
 * If the response exceeded the connection's limit, only its start is available (`isCut`). Byte fields and arrays then end where
 * the data ends.
 */
export class ByteReader {
  /** The body of the response. */
  readonly #bytes: Buffer;
  /** Name of the request, for error messages. */
  readonly #name: string;
  /** `host:port` of the broker, for error messages. */
  readonly #broker: string | undefined;
  /** True if this is only the start of the response. */
  readonly isCut: boolean;
  /** Offset of the next read. */
  #at = 0;

  constructor(bytes: Buffer, name: string, broker?: string, isCut = false) {
    this.#bytes = bytes;
    this.#name = name;
    this.#broker = broker;
    this.isCut = isCut;
  }

  get remaining(): number {
    return this.#bytes.length - this.#at;
  }

  #malformed(why: string): ConnectorError {
    return new ConnectorError(
      'BROKER_ERROR',
      `truncated or malformed response to ${this.#name}: ${why} at byte ${this.#at} of ${this.#bytes.length}`,
      this.#broker === undefined ? {} : { broker: this.#broker },
    );
  }

  #take(sizeBytes: number): number {
    const at = this.#at;
    if (sizeBytes > this.#bytes.length - at) {
      throw this.#malformed(`${sizeBytes} bytes expected, ${this.#bytes.length - at} left`);
    }
    this.#at = at + sizeBytes;
    return at;
  }

  int8(): number {
    return this.#bytes.readInt8(this.#take(1));
  }

  int16(): number {
    return this.#bytes.readInt16BE(this.#take(2));
  }

  int32(): number {
    return this.#bytes.readInt32BE(this.#take(4));
  }

  /** Rejects values that a number cannot represent exactly. */
  int64(): number {
    const at = this.#take(8);
    const value = this.#bytes.readInt32BE(at) * WORD + this.#bytes.readUInt32BE(at + 4);
    if (!Number.isSafeInteger(value)) {
      throw this.#malformed('an int64 beyond 2^53-1');
    }
    return value;
  }

  string(): string {
    const value = this.nullableString();
    if (value === null) throw this.#malformed('null instead of a string');
    return value;
  }

  nullableString(): string | null {
    const sizeBytes = this.int16();
    if (sizeBytes === -1) return null;
    if (sizeBytes < 0) throw this.#malformed(`string length ${sizeBytes}`);
    const at = this.#take(sizeBytes);
    return this.#bytes.toString('utf8', at, at + sizeBytes);
  }

  /** A view of the response; empty for null (length -1). */
  bytes(): Buffer {
    const sizeBytes = this.int32();
    if (sizeBytes === -1) return EMPTY;
    if (sizeBytes < 0) throw this.#malformed(`length ${sizeBytes}`);
    const takenBytes = this.isCut ? Math.min(sizeBytes, this.remaining) : sizeBytes;
    const at = this.#take(takenBytes);
    return this.#bytes.subarray(at, at + takenBytes);
  }

  uvarint(): number {
    let value = 0;
    for (let factor = 1; factor < WORD; factor *= 0x80) {
      const byte = this.int8();
      value += (byte & 0x7f) * factor;
      if (byte >= 0) return value;
    }
    throw this.#malformed('a varint with too many bytes');
  }

  compactString(): string {
    return this.compactBytes().toString('utf8');
  }

  /** A view of the response; empty for null. */
  compactBytes(): Buffer {
    const sizeBytes = Math.max(0, this.uvarint() - 1);
    const at = this.#take(sizeBytes);
    return this.#bytes.subarray(at, at + sizeBytes);
  }

  /** Null becomes an empty array. */
  compactArray<T>(minEntryBytes: number, readEntry: (reader: this) => T): T[] {
    return this.#entries(Math.max(0, this.uvarint() - 1), minEntryBytes, readEntry);
  }

  /** Skips the tagged fields at the end of a structure of a flexible version. */
  skipTags(): void {
    for (let left = this.uvarint(); left > 0; left -= 1) {
      this.uvarint();
      this.#take(this.uvarint());
    }
  }

  /** Reads an array. Checks its count against the remaining bytes before it allocates anything. */
  array<T>(minEntryBytes: number, readEntry: (reader: this) => T): T[] {
    return this.#entries(this.int32(), minEntryBytes, readEntry);
  }

  /** The same, but null (count -1) becomes an empty array. */
  nullableArray<T>(minEntryBytes: number, readEntry: (reader: this) => T): T[] {
    const count = this.int32();
    return this.#entries(count === -1 ? 0 : count, minEntryBytes, readEntry);
  }

  #entries<T>(count: number, minEntryBytes: number, readEntry: (reader: this) => T): T[] {
    if (count < 0 || (count * minEntryBytes > this.remaining && !this.isCut)) {
      throw this.#malformed(`array of ${count} entries, ${this.remaining} bytes left`);
    }
    const entries: T[] = [];
    for (let i = 0; i < count && !(this.isCut && this.remaining === 0); i++) entries.push(readEntry(this));
    return entries;
  }

  /** Remaining bytes mean that the response does not have the format of the requested version. */
  end(): void {
    if (this.remaining > 0) throw this.#malformed(`${this.remaining} bytes more than expected`);
  }
}
