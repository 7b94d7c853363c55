import { refuseText } from '../../common/parseProblem';

export interface JaasEntry {
  /** Class name of the login module. */
  readonly module: string;
  readonly options: ReadonlyMap<string, string>;
  /** Names of options that occur more than once; as in Java, the last value is used. */
  readonly repeated: ReadonlySet<string>;
}

/**
 * The control flags that can follow the login module in a JAAS entry. The Kafka clients accept all of them. The flags
 * differ only in how several login modules are combined, so with a single module, the choice has no effect.
 */
const CONTROL_FLAGS = ['REQUIRED', 'REQUISITE', 'SUFFICIENT', 'OPTIONAL'];

/** Reads exactly one `<module> <flag> <name>=<value> … ;` as the Kafka clients do. */
export function parseJaasEntry(text: string): JaasEntry {
  const tokens = new JaasTokens(jaasTokens(text, WORD));
  if (tokens.isAtEnd()) refuse('it is empty');
  const entry = readEntry(tokens);
  if (!tokens.isAtEnd()) refuse('there is text after the semicolon; only one login module is allowed');
  return entry;
}

/** Reads the sections of a JAAS file, each `<name> { <entry> … };`. */
export function parseJaasFile(text: string): ReadonlyMap<string, readonly JaasEntry[]> {
  const tokens = new JaasTokens(jaasTokens(text.replace(/^\ufeff/, ''), WORD_IN_FILE));
  const sections = new Map<string, JaasEntry[]>();
  while (!tokens.isAtEnd()) {
    const section = `section ${sections.size + 1}`;
    const name = tokens.takeText();
    if (name === undefined || !tokens.take('{'))
      refuse(`line ${tokens.line()}: ${section} does not start with a name and "{"`);
    if (sections.has(name)) refuse(`line ${tokens.line()}: ${section} has the name of an earlier one`);
    const entries: JaasEntry[] = [];
    while (!tokens.isAtEnd() && !tokens.take('}'))
      entries.push(
        readEntry(tokens, () => `line ${tokens.line()}: entry ${entries.length + 1} of ${section}: `),
      );
    if (!tokens.take(';')) refuse(`line ${tokens.line()}: ${section} does not end with "};"`);
    sections.set(name, entries);
  }
  return sections;
}

function readEntry(tokens: JaasTokens, where = (): string => ''): JaasEntry {
  const module = tokens.takeText();
  if (module === undefined) refuse(`${where()}it does not start with the name of a login module`);
  if (!CONTROL_FLAGS.includes(tokens.takeText()?.toUpperCase() ?? '')) {
    refuse(`${where()}the login module is not followed by "required"`);
  }
  const options = new Map<string, string>();
  const repeated = new Set<string>();
  while (!tokens.take(';')) {
    if (tokens.isAtEnd() || tokens.take('}')) {
      refuse(
        `${where()}it does not end with a semicolon, or the semicolon is in a comment, which starts with "/"`,
      );
    }
    const name = tokens.takeText();
    const value = tokens.take('=') ? tokens.takeText() : undefined;
    if (name === undefined || value === undefined) {
      refuse(
        `${where()}the part after "required" is not a list of name="value" (${options.size} can be read); put values with characters ` +
          'other than letters and digits in quotes, and write \\" for " and \\\\ for \\ inside them',
      );
    }
    if (options.has(name)) repeated.add(name);
    options.set(name, value);
  }
  return { module, options, repeated };
}

/**
 * Throws a JAAS syntax error. `reason` must not quote the input. If a quotation mark or a space is misplaced, any token
 * of the input may be part of a password.
 */
function refuse(reason: string): never {
  refuseText('a JAAS login', reason);
}

class JaasTokens {
  readonly #tokens: readonly JaasToken[];
  #at = 0;

  constructor(tokens: readonly JaasToken[]) {
    this.#tokens = tokens;
  }

  /** Returns the line number of the last consumed token, for error messages. */
  line(): number {
    return this.#tokens[Math.max(this.#at - 1, 0)]?.line ?? 1;
  }

  isAtEnd(): boolean {
    return this.#at === this.#tokens.length;
  }

  /** Consumes the next token if it is the given character, and returns true if it did. */
  take(character: string): boolean {
    const token = this.#tokens[this.#at];
    if (token?.kind !== 'character' || token.character !== character) return false;
    this.#at += 1;
    return true;
  }

  /** Consumes and returns the next token if it is a word or quoted string. Otherwise returns undefined. */
  takeText(): string | undefined {
    const token = this.#tokens[this.#at];
    if (token?.kind !== 'text') return undefined;
    this.#at += 1;
    return token.text;
  }
}

/** A word or a quoted text, or a character that is a token by itself. */
type JaasToken = { readonly line: number } & (
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'character'; readonly character: string }
);

/** The backslash escapes other than octal ones. Any other character after a backslash stands for itself. */
const ESCAPES: Readonly<Record<string, string>> = {
  a: '\u0007',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

/**
 * Matches an unquoted word: any characters except spaces, quotes, "/", ";", "=" and U+0081 to U+009F. The last range is
 * excluded because Java's tokenizer treats each of those characters as a separate token.
 */
const WORD = /[!#-&(-.0-:<>-\u0080\u00a0-\uffff]+/y;
/** Matches an unquoted word in a JAAS file. It is the same as `WORD`, except that braces also end a word. */
const WORD_IN_FILE = /[!#-&(-.0-:<>-z|~-\u0080\u00a0-\uffff]+/y;
/** Matches white space. As in Java, control characters count as white space. */
const BLANKS = /[^!-\uffff]+/y;
/**
 * Matches a block comment or a line comment. It copies two quirks of Java's tokenizer. A single slash is enough to
 * start a line comment. And if that slash is the last character before a line feed, the next line is part of the
 * comment too.
 */
const COMMENT = /\/\*[^]*?(?:\*\/|$)|\/[^]?[^\n\r]*/y;
/** Matches a quoted string. If the closing quote is missing, the string ends at the end of the line or of the input. */
const QUOTED = /(["'])((?:\\[^]|(?!\1)[^\\\n\r])*)\\?(?:\1|(?=[\n\r])|$)/y;

/**
 * Splits the text into the same tokens as Java's StreamTokenizer does in the Kafka clients, so that even unusual input
 * has the same meaning here.
 */
function jaasTokens(text: string, wordPattern: RegExp): JaasToken[] {
  const tokens: JaasToken[] = [];
  let at = 0;
  let line = 1;
  const next = (pattern: RegExp): RegExpExecArray | undefined => {
    pattern.lastIndex = at;
    const match = pattern.exec(text) ?? undefined;
    if (match) at = pattern.lastIndex;
    line += match?.[0].match(/\n/g)?.length ?? 0;
    return match;
  };
  while (at < text.length) {
    if (next(BLANKS) ?? next(COMMENT)) continue;
    const word = next(wordPattern);
    const quoted = word ? undefined : next(QUOTED);
    if (word) tokens.push({ line, kind: 'text', text: word[0] });
    else if (quoted) tokens.push({ line, kind: 'text', text: unescaped(quoted[2] ?? '') });
    else tokens.push({ line, kind: 'character', character: text.charAt(at++) });
  }
  return tokens;
}

function unescaped(text: string): string {
  return text.replace(
    /\\(?:([0-3][0-7]{0,2}|[4-7][0-7]?)|([^]))/g,
    (_, octal: string | undefined, char: string) =>
      octal === undefined ? (ESCAPES[char] ?? char) : String.fromCharCode(parseInt(octal, 8)),
  );
}
