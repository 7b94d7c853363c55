import { excerpt } from '../../common/excerpt';

/** Reads the text of a regex from start to end. */
export class RegexReader {
  readonly text: string;
  #at = 0;

  constructor(text: string) {
    this.text = text;
  }

  get at(): number {
    return this.#at;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.text.length;
  }

  /** Returns true if `text` is at the current position, without consuming it. */
  sees(text: string): boolean {
    return this.text.startsWith(text, this.#at);
  }

  /** Consumes `text` if it is at the current position, and returns true if it was. */
  skip(text: string): boolean {
    const isNext = this.sees(text);
    if (isNext) this.#at += text.length;
    return isNext;
  }

  /**
   * Consumes and returns the match of `pattern` at the current position, or returns null. `pattern` needs the flags
   * `uy`.
   */
  take(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.text);
    if (match !== null) this.#at += match[0].length;
    return match;
  }

  /** Consumes and returns the next code point, which is the unit that Java's parser reads. Returns '' at the end. */
  takeChar(): string {
    return this.take(/./suy)?.[0] ?? '';
  }

  /** Returns the text from position `start` up to the current position. */
  since(start: number): string {
    return this.text.slice(start, this.#at);
  }

  /**
   * Throws UnsupportedRegex. The message quotes the text that was read since `start`, or the next few characters if
   * nothing was read.
   */
  refuse(why: string, start: number): never {
    const part = this.#at > start ? this.since(start) : this.text.slice(start, start + 10);
    throw new UnsupportedRegex(part === '' ? why : `${excerpt(part)}: ${why}`);
  }
}

/**
 * Thrown for a regex that Java rejects, or that cannot be evaluated exactly as in Java. The message quotes the
 * offending part and gives the reason.
 */
export class UnsupportedRegex extends Error {}

/**
 * The inline flags, such as `(?i)`, that apply to a part of a regex. Only flags that affect topic names are tracked.
 */
export class RegexFlags {
  /** True if the flag `i` is set, so that ASCII letters match regardless of case. */
  readonly ignoreCase: boolean;
  /** True if the flag `u` or `U` is set, which extends case-insensitive matching to letters outside ASCII. */
  readonly #unicodeCase: boolean;

  constructor(ignoreCase = false, unicodeCase = false) {
    this.ignoreCase = ignoreCase;
    this.#unicodeCase = unicodeCase;
  }

  /**
   * Returns true if it is uncertain which characters of topic names the code point matches. With Unicode
   * case-insensitive matching, some letters outside ASCII match an ASCII letter.
   */
  isUnclear(code: number): boolean {
    return this.ignoreCase && this.#unicodeCase && code > 0x7f;
  }

  /**
   * Reads flag changes such as `i`, `-i` or `is-x` from the reader, and returns the flags with those changes applied.
   */
  changedBy(reader: RegexReader, start: number): RegexFlags {
    const [, on = '', off = ''] = reader.take(/([a-zA-Z]*)(?:-([a-zA-Z]*))?/uy) ?? [];
    const other = /[^imsduUx]/.exec(on + off);
    if (other !== null)
      reader.refuse(`${other[0]} is not a flag that all supported Java releases know`, start);
    // The flags m, s and d are ignored, because they affect only line breaks, which topic names cannot contain.
    if (on.includes('x') && /[\t-\r #]/.test(reader.text)) {
      reader.refuse('the flag x is not supported if the regex contains white space or a #', start);
    }
    const after = (isOn: boolean, flags: RegExp): boolean => !flags.test(off) && (isOn || flags.test(on));
    return new RegexFlags(after(this.ignoreCase, /i/), after(this.#unicodeCase, /[uU]/));
  }
}
