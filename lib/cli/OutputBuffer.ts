import { isUtf8 } from 'node:buffer';

import { printable } from '../common/printable';

const FIRST_BYTES = 16 * 1024;
/** The most bytes in UTF-8 for each unit of a string's length. */
const MAX_CHAR_BYTES = 3;
/** Up to this length, a loop copies faster than a call into Node. */
const SHORT = 24;
const ASCII_END = 0x80;
const QUOTE = 0x22;

/** Returns what stands between the quotes of a JSON string that is safe to show on a terminal. */
export function jsonEscaped(text: string): string {
  return printable(JSON.stringify(text)).slice(1, -1);
}

/**
 * The result of `jsonEscaped` for each byte: its first character, its second one, and its length, in 8 bits each from the
 * lowest. The entry is 0 if the byte is not ASCII, or if the result is longer, like `\u001b`.
 */
const SHORT_ESCAPES = Int32Array.from({ length: 256 }, (_, byte) => {
  const escaped = byte < ASCII_END ? jsonEscaped(String.fromCharCode(byte)) : '';
  if (escaped === '' || escaped.length > 2) return 0;
  return escaped.charCodeAt(0) | (escaped.charCodeAt(escaped.length - 1) << 8) | (escaped.length << 16);
});

/**
 * Collects the output for a batch of messages. Pieces are written straight into one growing buffer, because a Buffer or
 * a string for each of them would take longer than reading the messages.
 */
export class OutputBuffer {
  #bytes = Buffer.allocUnsafe(FIRST_BYTES);
  #length = 0;

  /** Returns what was added, and starts afresh. The result is valid only until more is added. */
  take(): Buffer {
    const taken = this.#bytes.subarray(0, this.#length);
    this.#length = 0;
    return taken;
  }

  bytes(source: Uint8Array): void {
    const { length } = source;
    const bytes = this.#reserve(length);
    const at = this.#length;
    if (length > SHORT) bytes.set(source, at);
    else for (let n = 0; n < length; n++) bytes[at + n] = source[n] as number;
    this.#length = at + length;
  }

  /** Adds text as UTF-8. */
  text(text: string): void {
    const { length } = text;
    const bytes = this.#reserve(length * MAX_CHAR_BYTES);
    const at = this.#length;
    let n = 0;
    if (length <= SHORT) {
      for (; n < length && text.charCodeAt(n) < ASCII_END; n++) bytes[at + n] = text.charCodeAt(n);
    }
    this.#length = at + (n === length ? length : bytes.write(text, at));
  }

  number(value: number): void {
    this.text(String(value));
  }

  /**
   * Adds the UTF-8 text in `source` as a JSON string, with its quotes. Returns false if `source` is not valid UTF-8, so
   * that the string has lost bytes.
   */
  jsonString(source: Buffer): boolean {
    const { length } = source;
    const bytes = this.#reserve(2 * length + 1);
    let at = this.#length;
    bytes[at++] = QUOTE;
    let n = 0;
    for (; n < length; n++) {
      const entry = SHORT_ESCAPES[source[n] as number] as number;
      if (entry === 0) break;
      // Writing a byte too many is faster than a branch, which the quotes in a JSON value make unpredictable.
      bytes[at] = entry;
      bytes[at + 1] = entry >> 8;
      at += entry >> 16;
    }
    this.#length = at;
    // All bytes so far are ASCII, so the rest does not start within a character.
    if (n < length) this.text(jsonEscaped(source.toString('utf8', n)));
    this.text('"');
    return n === length || isUtf8(source);
  }

  /** Returns the buffer, with room for `count` more bytes. */
  #reserve(count: number): Buffer {
    const needed = this.#length + count;
    if (needed > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(needed, 2 * this.#bytes.length));
      this.#bytes.copy(larger, 0, 0, this.#length);
      this.#bytes = larger;
    }
    return this.#bytes;
  }
}
