import { damaged } from './javaStore';

const INTEGER = 0x02;
const OBJECT_IDENTIFIER = 0x06;
const CONSTRUCTED = 0x20;
const OPEN_LENGTH = 0x80;
const MAX_DEPTH = 32;
const MAX_ELEMENTS = 100_000;
const MAX_OID_BYTES = 64;

/** An element of ASN.1 in BER. Java and OpenSSL write its subset DER, but Bouncy Castle and NSS leave lengths open. */
export class Asn1 {
  /** The element at the start of the bytes. */
  static read(bytes: Buffer): Asn1 {
    return new Asn1(bytes, 0, { elements: 0 });
  }

  /** The element with its header. */
  readonly encoded: Buffer;
  readonly #tag: number;
  readonly #content: Buffer;
  readonly #items: Asn1[] = [];

  private constructor(bytes: Buffer, depth: number, seen: { elements: number }) {
    if (depth > MAX_DEPTH) damaged('its elements are nested too deeply');
    if (++seen.elements > MAX_ELEMENTS) damaged('it has too many elements');
    const { tag, start, end } = headerOf(bytes);
    this.#tag = tag;
    this.#content = bytes.subarray(start, end);
    let at = start;
    const isAtEnd = (): boolean => (end === undefined ? bytes[at] === 0 && bytes[at + 1] === 0 : at === end);
    while (this.isConstructed && !isAtEnd()) {
      const item = new Asn1(bytes.subarray(at, end), depth + 1, seen);
      this.#items.push(item);
      at += item.encoded.length;
    }
    this.encoded = bytes.subarray(0, end ?? at + 2);
  }

  get isConstructed(): boolean {
    return (this.#tag & CONSTRUCTED) !== 0;
  }

  get items(): readonly Asn1[] {
    return this.isConstructed ? this.#items : damaged('a list is missing');
  }

  item(index: number): Asn1 {
    return this.items[index] ?? damaged('an element is missing');
  }

  /** The bytes of a string, which BER may split into pieces. */
  octets(): Buffer {
    return this.isConstructed ? Buffer.concat(this.#items.map((item) => item.octets())) : this.#content;
  }

  /** Stores have no negative numbers. A huge one is not exact, and may be Infinity. */
  integer(): number {
    if (this.#tag !== INTEGER) damaged('a number is missing');
    return unsigned(this.#content);
  }

  /** An object identifier such as `1.2.840.113549`. */
  oid(): string {
    if (this.#tag !== OBJECT_IDENTIFIER || this.#content.length > MAX_OID_BYTES)
      damaged('an identifier is missing');
    const numbers: number[] = [];
    let number = 0;
    for (const byte of this.#content) {
      number = number * 128 + (byte & 0x7f);
      if (byte >= 0x80) continue;
      numbers.push(number);
      number = 0;
    }
    const [firstTwo = 0, ...others] = numbers;
    const first = Math.min(Math.floor(firstTwo / 40), 2);
    return [first, firstTwo - first * 40, ...others].join('.');
  }
}

/** Where the content starts and ends. If its length is open, two zero bytes end it. */
function headerOf(bytes: Buffer): { tag: number; start: number; end?: number } {
  const [tag, length] = bytes;
  if (tag === undefined || length === undefined) damaged('it ends too early');
  if (length === OPEN_LENGTH)
    return (tag & CONSTRUCTED) === 0 ? damaged('a length is missing') : { tag, start: 2 };
  const start = 2 + Math.max(length - OPEN_LENGTH, 0);
  const end = start + (length < OPEN_LENGTH ? length : unsigned(bytes.subarray(2, start)));
  if (end > bytes.length) damaged('it ends too early');
  return { tag, start, end };
}

function unsigned(bytes: Buffer): number {
  return bytes.reduce((number, byte) => number * 256 + byte, 0);
}
