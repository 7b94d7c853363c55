/** Thrown for invalid bytes. Callers that know which offsets are affected turn it into a `DecodingError`. */
export class Unreadable extends Error {
  override readonly name = 'Unreadable';
}

/** Reads the fields of Kafka's protocol one by one, with numbers as BigInts. It is simple rather than fast. */
export class SlowReader {
  /** The complete input. */
  readonly bytes: Buffer;
  /** The position of the next field. */
  at = 0;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  get left(): number {
    return this.bytes.length - this.at;
  }

  take(count: number | bigint): Buffer {
    if (count < 0 || count > this.left) throw new Unreadable(`${count} bytes expected, ${this.left} left`);
    const from = this.at;
    this.at += Number(count);
    return this.bytes.subarray(from, this.at);
  }

  /** Reads a signed big-endian integer of `byteCount` bytes. */
  int(byteCount: 1 | 2 | 4 | 8): bigint {
    const bytes = this.take(byteCount);
    return byteCount === 8 ? bytes.readBigInt64BE() : BigInt(bytes.readIntBE(0, byteCount));
  }

  /** Reads a zigzag varint whose value must fit in `bits` bits. Each byte carries seven bits, the lowest first. */
  varint(bits: 32 | 64): bigint {
    let raw = 0n;
    for (let count = 0; ; count += 1) {
      if (7 * count >= bits) throw new Unreadable(`a varint of more than ${count} bytes`);
      const [byte = 0] = this.take(1);
      raw += BigInt(byte & 0x7f) << BigInt(7 * count);
      if (byte < 0x80) break;
    }
    if (raw >> BigInt(bits) !== 0n) throw new Unreadable(`a varint of more than ${bits} bits`);
    return raw % 2n === 0n ? raw / 2n : -(raw + 1n) / 2n;
  }

  /** Reads `length` bytes. Returns null if the length is -1. */
  sized(length: bigint): Buffer | null {
    if (length === -1n) return null;
    return this.take(length);
  }
}
