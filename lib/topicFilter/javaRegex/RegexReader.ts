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

  /** Whether this text is next. */
  sees(text: string): boolean {
    return this.text.startsWith(text, this.#at);
  }

  /** Skips this text if it is next. */
  skip(text: string): boolean {
    const isNext = this.sees(text);
    if (isNext) this.#at += text.length;
    return isNext;
  }

  /** Reads what a regex with the flags `uy` matches here; null if it does not match. */
  take(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.text);
    if (match !== null) this.#at += match[0].length;
    return match;
  }

  /** The next character, as a code point like in Java; '' at the end. */
  takeChar(): string {
    return this.take(/./suy)?.[0] ?? '';
  }

  /** The text that was read since `start`. */
  since(start: number): string {
    return this.text.slice(start, this.#at);
  }

  /**
   * Rejects the regex because of the part since `start`, or because of the next characters if nothing was read since
   * then.
   */
  refuse(why: string, start: number): never {
    const part = this.#at > start ? this.since(start) : this.text.slice(start, start + 10);
    throw new UnsupportedRegex(part === '' ? why : `${excerpt(part)}: ${why}`);
  }
}

/**
 * A regex that Java rejects, or that cannot be evaluated exactly as in Java. The message names the part and the reason.
 */
export class UnsupportedRegex extends Error {}

/** The flags of a part of a regex, such as `(?i)`, as far as they matter for topic names. */
export class RegexFlags {
  /** `i`: ASCII letters match in both cases. */
  readonly ignoreCase: boolean;
  /** `u`, which `U` includes: with `i`, letters outside ASCII match in both cases, too. */
  readonly #unicodeCase: boolean;

  constructor(ignoreCase = false, unicodeCase = false) {
    this.ignoreCase = ignoreCase;
    this.#unicodeCase = unicodeCase;
  }

  /**
   * Whether we cannot know which topic characters match this one. Some letters outside ASCII correspond to an ASCII
   * letter.
   */
  isUnclear(code: number): boolean {
    return this.ignoreCase && this.#unicodeCase && code > 0x7f;
  }

  /** These flags after the changes that are next, such as `i`, `-i` or `is-x`. */
  changedBy(reader: RegexReader, start: number): RegexFlags {
    const [, on = '', off = ''] = reader.take(/([a-zA-Z]*)(?:-([a-zA-Z]*))?/uy) ?? [];
    const other = /[^imsduUx]/.exec(on + off);
    if (other !== null)
      reader.refuse(`${other[0]} is not a flag that all supported Java releases know`, start);
    // m, s and d concern lines, and topic names have no line ends.
    if (on.includes('x') && /[\t-\r #]/.test(reader.text)) {
      reader.refuse('the flag x is not supported if the regex contains white space or a #', start);
    }
    const after = (isOn: boolean, flags: RegExp): boolean => !flags.test(off) && (isOn || flags.test(on));
    return new RegexFlags(after(this.ignoreCase, /i/), after(this.#unicodeCase, /[uU]/));
  }
}
