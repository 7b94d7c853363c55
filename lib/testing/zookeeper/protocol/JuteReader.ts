import { ZookeeperError } from './ZookeeperError';

/**
 * Decodes a client request in Jute, ZooKeeper's serialization format. Malformed data causes a MARSHALLING_ERROR, and so
 * does a null where the server needs a value. Trailing bytes are ignored.
 */
export class JuteReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#bytes.length;
  }

  boolean(): boolean {
    return this.#bytes[this.#take(1)] !== 0;
  }

  int32(): number {
    return this.#bytes.readInt32BE(this.#take(4));
  }

  int64(): bigint {
    return this.#bytes.readBigInt64BE(this.#take(8));
  }

  /**
   * Reads a byte array, or null. The bytes are copied, because the request's buffer shares its memory with other
   * requests that arrived in the same chunk of data.
   */
  bytesOrNull(): Buffer | null {
    const length = this.int32();
    if (length === -1) return null;
    const from = this.#take(length);
    return Buffer.from(this.#bytes.subarray(from, from + length));
  }

  textOrNull(): string | null {
    const length = this.int32();
    if (length === -1) return null;
    const from = this.#take(length);
    return this.#bytes.toString('utf8', from, from + length);
  }

  text(): string {
    const text = this.textOrNull();
    if (text === null) throw new ZookeeperError('MARSHALLING_ERROR', 'null instead of a string');
    return text;
  }

  /** Reads a list. Returns null if the encoded length is -1, and an empty list for any other negative length. */
  listOrNull<T>(item: () => T): T[] | null {
    const length = this.int32();
    if (length === -1) return null;
    const items: T[] = [];
    // A huge `length` cannot make this loop run for long. Each item takes at least one byte, so reading throws as soon
    // as it reaches the end of the request.
    for (let index = 0; index < length; index += 1) items.push(item());
    return items;
  }

  list<T>(item: () => T): T[] {
    const items = this.listOrNull(item);
    if (items === null) throw new ZookeeperError('MARSHALLING_ERROR', 'null instead of a list');
    return items;
  }

  /** Returns the position of the next `length` bytes, and moves past them. */
  #take(length: number): number {
    const from = this.#at;
    if (length < 0 || from + length > this.#bytes.length) {
      throw new ZookeeperError(
        'MARSHALLING_ERROR',
        `cannot read ${length} bytes at ${from} of ${this.#bytes.length}`,
      );
    }
    this.#at = from + length;
    return from;
  }
}
