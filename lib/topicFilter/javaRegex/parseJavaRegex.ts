import { readClass } from './readClass';
import { readEscape } from './readEscape';
import { UnsupportedRegex, RegexFlags, RegexReader } from './RegexReader';
import type { AnchorNode, LookNode, RegexNode, RepeatNode } from './regexTree';
import { ALL_TOPIC_CHARS, charsBetween, MAX_TOPIC_LENGTH } from './topicChars';

/**
 * The maximum length of a regex. It is enough to list hundreds of topics. With a longer regex, the regex engine could
 * run for seconds.
 */
const MAX_LENGTH = 20_000;

/** The maximum nesting depth of groups, which prevents a stack overflow in this parser or in the regex engine. */
const MAX_DEPTH = 100;

/**
 * Maps Java's anchors to JavaScript's. Because topic names contain no line breaks, `$`, `\z` and `\Z` are equivalent,
 * with or without the flag m.
 */
const ANCHORS: Readonly<Record<string, AnchorNode['text']>> = {
  '^': '^',
  '\\A': '^',
  '\\G': '^',
  $: '$',
  '\\z': '$',
  '\\Z': '$',
  '\\b': '\\b',
  '\\B': '\\B',
};

/**
 * Parses the regex as java.util.regex of Java 8 to 17 does.
 *
 * @throws UnsupportedRegex if one of these releases rejects it, if they interpret it differently, or if it is not
 *   supported here
 */
export function parseJavaRegex(regex: string): RegexNode {
  if (regex.length > MAX_LENGTH) throw new UnsupportedRegex(`it has more than ${MAX_LENGTH} characters`);
  if (regex.includes('\0')) throw new UnsupportedRegex('it contains a NUL character');
  return new RegexParser(new RegexReader(withoutQuotes(regex))).parse();
}

class RegexParser {
  readonly #reader: RegexReader;
  /** The flags that apply from here to the end of the group. */
  #flags = new RegexFlags();
  /** The number of open groups. */
  #depth = 0;
  readonly #names = new Set<string>();

  constructor(reader: RegexReader) {
    this.#reader = reader;
  }

  parse(): RegexNode {
    const tree = this.#parseChoice();
    if (!this.#reader.isAtEnd) this.#reader.refuse('this closes no group', this.#reader.at);
    return tree;
  }

  #parseChoice(): RegexNode {
    const options: RegexNode[] = [];
    do options.push(this.#parseSequence());
    while (this.#reader.skip('|'));
    const [only] = options;
    return only !== undefined && options.length === 1 ? only : { kind: 'choice', options };
  }

  #parseSequence(): RegexNode {
    const parts: RegexNode[] = [];
    while (!this.#reader.isAtEnd && !this.#reader.sees('|') && !this.#reader.sees(')')) {
      const start = this.#reader.at;
      const part = this.#parseAtom();
      if (part !== null) parts.push(this.#parseQuantifier(part, start));
    }
    return { kind: 'sequence', parts };
  }

  /**
   * Parses one element that a quantifier can follow. Returns null for a flag change such as `(?i)`, which matches
   * nothing.
   */
  #parseAtom(): RegexNode | null {
    const reader = this.#reader;
    const start = reader.at;
    if (reader.sees('(')) return this.#parseGroup();
    if (reader.sees('[')) return { kind: 'chars', chars: readClass(reader, this.#flags) };
    if (reader.skip('.')) return { kind: 'chars', chars: ALL_TOPIC_CHARS };
    if (/[*+?{]/.test(reader.text.charAt(start))) {
      reader.refuse('there is nothing to repeat', start);
    }
    const anchor = reader.take(/[$^]|\\[AGzZbB]/uy)?.[0];
    if (anchor !== undefined) return { kind: 'anchor', text: ANCHORS[anchor] ?? '^' };
    // `\R` matches a line break, so it never matches anything in a topic name.
    if (reader.skip('\\R')) return { kind: 'chars', chars: '' };
    return this.#parseCharacter(start);
  }

  #parseCharacter(start: number): RegexNode {
    const reader = this.#reader;
    const { ignoreCase } = this.#flags;
    const escape = reader.sees('\\')
      ? readEscape(reader, ignoreCase)
      : { code: reader.takeChar().codePointAt(0) ?? 0 };
    if ('chars' in escape) return { kind: 'chars', chars: escape.chars };
    const { code } = escape;
    if (this.#flags.isUnclear(code)) {
      reader.refuse('case-insensitive matching of letters outside ASCII is not supported', start);
    }
    return { kind: 'chars', chars: charsBetween(code, code, ignoreCase) };
  }

  #parseQuantifier(body: RegexNode, start: number): RegexNode {
    const reader = this.#reader;
    const quantifier = reader.take(/[?*+]|\{([0-9]+)\}/uy);
    if (quantifier === null) {
      if (reader.sees('{')) this.#refuseBrace();
      return body;
    }
    const [sign, digits] = quantifier;
    const count = Number(digits ?? 0);
    if (count > MAX_TOPIC_LENGTH) {
      reader.refuse(`no topic name is longer than ${MAX_TOPIC_LENGTH} characters`, start);
    }
    const [min, max] =
      digits === undefined ? [sign === '+' ? 1 : 0, sign === '?' ? 1 : Infinity] : [count, count];
    const mode: RepeatNode['mode'] = reader.skip('?') ? 'lazy' : reader.skip('+') ? 'possessive' : 'greedy';
    return { kind: 'repeat', body, min, max, mode, text: reader.since(start) };
  }

  #refuseBrace(): never {
    const start = this.#reader.at;
    const withBar = this.#reader.take(/\{[0-9]*\|[0-9]*\}/uy);
    return this.#reader.refuse(
      withBar === null
        ? 'this is not a valid number of repetitions; to match the character {, write \\{'
        : 'in a topic filter a comma separates alternatives, even between braces, so only {n} is possible',
      start,
    );
  }

  /** Parses a group, starting at its opening parenthesis. Returns null for a flag change such as `(?i)`. */
  #parseGroup(): RegexNode | null {
    const reader = this.#reader;
    const start = reader.at;
    const flagsBefore = this.#flags;
    const opening = this.#parseOpening(start);
    if (opening === null) return null;
    this.#depth++;
    if (this.#depth > MAX_DEPTH) reader.refuse(`groups are nested deeper than ${MAX_DEPTH} levels`, start);
    const body = this.#parseChoice();
    if (!reader.skip(')')) reader.refuse('this group is not closed', start);
    this.#depth--;
    this.#flags = flagsBefore;
    if (opening === 'group') return { kind: 'group', body };
    return opening === 'atomic' ? { kind: 'atomic', body } : { kind: 'look', opening, body };
  }

  /**
   * Reads the opening of a group and returns its kind. Returns null for a flag change such as `(?i)`, which has no
   * body.
   */
  #parseOpening(start: number): 'group' | 'atomic' | LookNode['opening'] | null {
    const reader = this.#reader;
    const look = reader.take(/\(\?<?[=!]/uy)?.[0];
    if (look !== undefined) return look as LookNode['opening'];
    if (reader.skip('(?>')) return 'atomic';
    if (reader.skip('(?<')) {
      this.#parseName(start);
      return 'group';
    }
    if (!reader.skip('(?')) {
      reader.skip('(');
      return 'group';
    }
    this.#flags = this.#flags.changedBy(reader, start);
    if (reader.skip(':')) return 'group';
    if (!reader.skip(')')) reader.refuse('Java does not know this kind of group', start);
    return null;
  }

  #parseName(start: number): void {
    const name = this.#reader.take(/([a-zA-Z][a-zA-Z0-9]*)>/uy)?.[1];
    if (name === undefined) {
      this.#reader.refuse(
        'the name of a group must consist of ASCII letters and digits, start with a letter, and end with >',
        start,
      );
    }
    if (this.#names.has(name)) this.#reader.refuse('two groups have this name', start);
    this.#names.add(name);
  }
}

/**
 * Replaces each quoted section (`\Q...\E`) with the same text, escaped by backslashes. If `\E` is missing, the section
 * extends to the end of the regex.
 *
 * Java makes the same replacement before it parses a regex. As a result, a quantifier after `\E` repeats only the last
 * quoted character, and a quoted section may appear inside a character class.
 */
export function withoutQuotes(regex: string): string {
  return regex.replace(/\\Q(.*?)(?:\\E|$)|\\./gsu, (part: string, quoted: string | undefined) =>
    quoted === undefined ? part : escaped(quoted),
  );
}

function escaped(quoted: string): string {
  const symbolsEscaped = quoted.replace(/[^0-9A-Za-z\u0080-\u{10ffff}]/gu, '\\$&');
  // Write a leading digit as a hex escape, so that it cannot become part of an escape that precedes the `\Q`.
  return symbolsEscaped.replace(/^[0-9]/, '\\x3$&');
}
