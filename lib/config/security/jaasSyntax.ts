import { refuseText } from '../../common/parseProblem';

export interface JaasEntry {
  /** Class name of the login module. */
  readonly module: string;
  readonly options: ReadonlyMap<string, string>;
  /** Names of options that occur more than once; as in Java, the last value is used. */
  readonly repeated: ReadonlySet<string>;
}

/** With a single login module they all mean the same, and the Kafka clients accept all of them. */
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

/** Reasons do not quote the text: after a wrong quote or space, any part of it may belong to a password. */
function refuse(reason: string): never {
  refuseText('a JAAS login', reason);
}

class JaasTokens {
  readonly #tokens: readonly JaasToken[];
  #at = 0;

  constructor(tokens: readonly JaasToken[]) {
    this.#tokens = tokens;
  }

  /** The line of the last token that was taken, after which something else was expected. */
  line(): number {
    return this.#tokens[Math.max(this.#at - 1, 0)]?.line ?? 1;
  }

  isAtEnd(): boolean {
    return this.#at === this.#tokens.length;
  }

  /** Moves on if the next token is this character. */
  take(character: string): boolean {
    const token = this.#tokens[this.#at];
    if (token?.kind !== 'character' || token.character !== character) return false;
    this.#at += 1;
    return true;
  }

  /** Moves on if the next token is a text. */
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

/** Escapes besides the octal ones. After a backslash, any other character means itself. */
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
 * Everything except spaces, quotes, "/", ";", "=" and U+0081 to U+009F. Java's tokenizer has no class for the last ones,
 * so each of them is a token.
 */
const WORD = /[!#-&(-.0-:<>-\u0080\u00a0-\uffff]+/y;
/** The same without braces. */
const WORD_IN_FILE = /[!#-&(-.0-:<>-z|~-\u0080\u00a0-\uffff]+/y;
/** As in Java, including control characters. */
const BLANKS = /[^!-\uffff]+/y;
/** A single slash also starts a comment. If a line break follows directly, the comment includes it. */
const COMMENT = /\/\*[^]*?(?:\*\/|$)|\/[^]?[^\n\r]*/y;
/** Also ends at the end of the line or of the text. */
const QUOTED = /(["'])((?:\\[^]|(?!\1)[^\\\n\r])*)\\?(?:\1|(?=[\n\r])|$)/y;

/**
 * The tokens that the Kafka clients get from Java's StreamTokenizer, so that a text means the same here, even a strange
 * one.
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
