import { damaged } from './javaStore';

const INTEGER = 0x02;
const OBJECT_IDENTIFIER = 0x06;
const CONSTRUCTED = 0x20;
const OPEN_LENGTH = 0x80;
const MAX_DEPTH = 32;
const MAX_ELEMENTS = 100_000;
const MAX_OID_BYTES = 64;

/**
 * A parsed ASN.1 element in BER encoding. Java and OpenSSL write only the DER subset, but Bouncy Castle and NSS also
 * use BER's indefinite lengths.
 */
export class Asn1 {
  /** Parses the element at the start of `bytes`. */
  static read(bytes: Buffer): Asn1 {
    return new Asn1(bytes, 0, { elements: 0 });
  }

  /** The raw bytes of the element, including its tag and length. */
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

  /** Returns the contents of a string element. If BER has split the string into pieces, they are concatenated. */
  octets(): Buffer {
    return this.isConstructed ? Buffer.concat(this.#items.map((item) => item.octets())) : this.#content;
  }

  /**
   * Returns the value of an INTEGER, read as unsigned because key stores contain no negative numbers. A huge value is
   * rounded, and may become Infinity.
   */
  integer(): number {
    if (this.#tag !== INTEGER) damaged('a number is missing');
    return unsigned(this.#content);
  }

  /** Returns the value of an OBJECT IDENTIFIER in dotted form, such as `1.2.840.113549`. */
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

/**
 * Parses an element's header, and returns its tag and the positions of its content. `end` is missing if the element has
 * an indefinite length, in which case two zero bytes end the content.
 */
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
