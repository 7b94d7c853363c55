const WORD = 0x1_0000_0000;
const NULL = -1;
const MAX_INT64 = 2n ** 63n - 1n;
const FIRST_CAPACITY_BYTES = 512;
/**
 * The writer keeps a reference to a Buffer of at least this size, instead of copying it immediately. Such a Buffer is
 * then copied only once, by `toBuffer()`.
 */
const LARGE_BYTES = 4096;
/** The maximum size of a string, because Kafka encodes the length as an int16. */
const MAX_STRING_BYTES = 0x7fff;

/** Writes a request or a response. A value that does not fit its type throws a RangeError. */
export class ByteWriter {
  readonly version: number;
  /** True for versions with compact lengths and tagged fields (KIP-482). */
  readonly isFlexible: boolean;
  /** The finished parts of the output, which precede the contents of `#bytes`. */
  readonly #parts: Buffer[] = [];
  /** The buffer that is being written to. Only its first `#length` bytes are in use. */
  #bytes = Buffer.allocUnsafe(FIRST_CAPACITY_BYTES);
  #length = 0;

  constructor(version = 0, isFlexible = false) {
    this.version = version;
    this.isFlexible = isFlexible;
  }

  int8(value: number): void {
    const at = this.#reserve(1); // Call this first, because it may replace `#bytes`.
    this.#bytes.writeInt8(value, at);
  }

  int16(value: number): void {
    const at = this.#reserve(2);
    this.#bytes.writeInt16BE(value, at);
  }

  int32(value: number): void {
    const at = this.#reserve(4);
    this.#bytes.writeInt32BE(value, at);
  }

  /** Writes an int64. Infinity and -Infinity are written as the largest and the smallest int64. */
  int64(value: number): void {
    const at = this.#reserve(8);
    if (Number.isSafeInteger(value)) {
      this.#bytes.writeInt32BE(Math.floor(value / WORD), at);
      this.#bytes.writeUInt32BE(value >>> 0, at + 4);
    } else {
      this.#bytes.writeBigInt64BE(value >= 2 ** 63 ? MAX_INT64 : BigInt(Math.max(value, -(2 ** 63))), at);
    }
  }

  unsignedVarint(value: number): void {
    let rest = value;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) this.int8((rest % 0x80) - 0x80);
    this.int8(rest);
  }

  /** Writes a string in UTF-8, prefixed with its length in bytes. */
  string(value: string | null): void {
    const sizeBytes = value === null ? NULL : Buffer.byteLength(value, 'utf8');
    if (sizeBytes > MAX_STRING_BYTES) {
      throw new RangeError(`a string of ${sizeBytes} bytes is too long; the maximum is ${MAX_STRING_BYTES}`);
    }
    if (this.isFlexible) this.unsignedVarint(sizeBytes + 1);
    else this.int16(sizeBytes);
    if (value === null) return;
    const at = this.#reserve(sizeBytes);
    this.#bytes.write(value, at, sizeBytes, 'utf8');
  }

  bytes(value: Buffer | null): void {
    this.lengthOf(value);
    if (value !== null) this.raw(value);
  }

  /** Writes the length prefix of a byte field or an array. */
  lengthOf(value: { readonly length: number } | null): void {
    const length = value?.length ?? NULL;
    if (this.isFlexible) this.unsignedVarint(length + 1);
    else this.int32(length);
  }

  /**
   * Writes bytes without a length prefix. The caller must not modify them until `toBuffer()` has been called, because a
   * large Buffer is not copied before then.
   */
  raw(bytes: Buffer): void {
    if (bytes.length >= LARGE_BYTES) {
      this.#parts.push(this.#bytes.subarray(0, this.#length), bytes);
      this.#bytes = this.#bytes.subarray(this.#length);
      this.#length = 0;
      return;
    }
    const at = this.#reserve(bytes.length);
    bytes.copy(this.#bytes, at);
  }

  /** Returns everything that was written. The writer must not be used afterwards. */
  toBuffer(): Buffer {
    const written = this.#bytes.subarray(0, this.#length);
    return this.#parts.length === 0 ? written : Buffer.concat([...this.#parts, written]);
  }

  #reserve(sizeBytes: number): number {
    const at = this.#length;
    this.#length += sizeBytes;
    if (this.#length > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(this.#length * 2, FIRST_CAPACITY_BYTES));
      this.#bytes.copy(larger, 0, 0, at);
      this.#bytes = larger;
    }
    return at;
  }
}
