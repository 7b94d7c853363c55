import { readEscape } from './readEscape';
import type { RegexFlags, RegexReader } from './RegexReader';
import { charsBetween, complement, intersection, union, type TopicChars } from './topicChars';

/**
 * The maximum nesting depth of character classes, which prevents a stack overflow. Real regexes need at most two
 * levels.
 */
const MAX_DEPTH = 50;

/** Reads a character class, starting at its `[`, and returns the characters of topic names that it matches. */
export function readClass(reader: RegexReader, flags: RegexFlags): TopicChars {
  return new ClassReader(reader, flags).read(1);
}

class ClassReader {
  readonly #reader: RegexReader;
  readonly #flags: RegexFlags;

  constructor(reader: RegexReader, flags: RegexFlags) {
    this.#reader = reader;
    this.#flags = flags;
  }

  read(depth: number): TopicChars {
    const reader = this.#reader;
    const start = reader.at;
    if (depth > MAX_DEPTH) reader.refuse(`classes are nested deeper than ${MAX_DEPTH} levels`, start);
    reader.skip('[');
    const isNegated = reader.skip('^');
    const { chars, isPlain } = this.#readBody(depth, start);
    reader.skip(']');
    if (isNegated && !isPlain) {
      reader.refuse(
        'Java 8 negates only the first part of this class, later releases negate all of it',
        start,
      );
    }
    return isNegated ? complement(chars) : chars;
  }

  /**
   * Reads the contents of a character class up to its `]`. `isPlain` is true if they have no nested class and no `&&`.
   */
  #readBody(depth: number, start: number): { chars: TopicChars; isPlain: boolean } {
    const reader = this.#reader;
    let chars: TopicChars | null = null;
    let isPlain = true;
    // A `]` at the very start of a class is a literal character, not the end of the class.
    while (chars === null || !reader.sees(']')) {
      if (reader.isAtEnd) reader.refuse('this class is not closed', start);
      if (reader.sees('[')) {
        chars = union(chars ?? '', this.read(depth + 1));
        isPlain = false;
      } else if (reader.skip('&&')) {
        const left = chars ?? reader.refuse('there is nothing before the &&', start);
        chars = intersection(left, this.#readRightOperand(depth, start));
        isPlain = false;
      } else {
        chars = union(chars ?? '', this.#readItem());
      }
    }
    return { chars, isPlain };
  }

  #readRightOperand(depth: number, start: number): TopicChars {
    const reader = this.#reader;
    if (reader.sees(']') || reader.sees('&')) reader.refuse('there is nothing after the &&', start);
    if (!reader.sees('[')) {
      if (depth >= MAX_DEPTH) reader.refuse(`more than ${MAX_DEPTH} parts are joined by &&`, start);
      return this.#readBody(depth + 1, start).chars;
    }
    let chars: TopicChars = '';
    while (reader.sees('[')) chars = union(chars, this.read(depth + 1));
    if (!reader.sees(']') && !reader.sees('&&')) {
      reader.refuse(
        'Java 8 and later releases interpret the text after a nested class that follows && differently',
        start,
      );
    }
    return chars;
  }

  /** Reads one item of a character class: a character, a range, or an escape such as `\d`. */
  #readItem(): TopicChars {
    const reader = this.#reader;
    const start = reader.at;
    const { ignoreCase } = this.#flags;
    // Reject `\v-`. Java normally reads `\v` as the class of vertical white space, but at the start of a range it reads
    // it as the single vertical tab character.
    if (reader.sees('\\v-')) reader.refuse('Java does not interpret this \\v as a class', start);
    const first = this.#readEnd();
    if (typeof first === 'string') return first;
    let last = first;
    if (reader.take(/-(?=[^[\]])/uy) !== null) {
      const end = this.#readEnd();
      if (typeof end === 'string') return reader.refuse('this range ends with a class', start);
      if (end < first) reader.refuse('this range ends before its start', start);
      last = end;
    }
    if (this.#flags.isUnclear(first) || this.#flags.isUnclear(last)) {
      reader.refuse('case-insensitive matching of letters outside ASCII is not supported', start);
    }
    return charsBetween(first, last, ignoreCase);
  }

  /**
   * Reads one character, which may be either end of a range, and returns its code point. For an escape such as `\d`, it
   * returns the set of characters instead.
   */
  #readEnd(): number | TopicChars {
    if (!this.#reader.sees('\\')) return this.#reader.takeChar().codePointAt(0) ?? 0;
    const escape = readEscape(this.#reader, this.#flags.ignoreCase);
    return 'code' in escape ? escape.code : escape.chars;
  }
}
