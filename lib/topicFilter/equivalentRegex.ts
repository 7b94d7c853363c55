import { topicPattern } from './topicPattern';

const TOPIC_CHARACTERS = Array.from('abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-');

/**
 * Matches one token of a regex: a character class, an escape, the opening of a group, a quantifier, or a single
 * character.
 */
const TOKEN = String.raw`\[(?:\\.|[^\]\\])*\]|\\x[\da-fA-F]{2}|\\u[\da-fA-F]{4}|\\.|\((?:\?(?:<?[=!]|<[^>]+>|.))?|(?:[*+?]|\{\d+(?:,\d*)?\})\??|.`;
const UNICODE_ESCAPE = String.raw`\\[pPu]\{[^}]*\}`;
const QUANTIFIER = /^(?:([*+?])|\{(\d+)(,?)(\d*)\})\??$/;
/**
 * Matches the regex tokens that can be copied unchanged: they mean the same in Java and JavaScript, and `filterText`
 * does not alter them.
 */
const PORTABLE = /^(?:[\w.^$-]|\\[dDwWbB.-]|\[\^?(?:[a-z]-[a-z]|[A-Z]-[A-Z]|\d-\d|[\w.]|\\[dw.])+-?\])$/;
/**
 * Matches the regex tokens that cannot be translated: backreferences, control and octal escapes, and groups that set
 * flags.
 */
const UNTRANSLATED = /^(?:\\[\dck]|\(\?[^:=!<])/;

/** The alternatives of a group, each as a list of atoms with their quantifiers. */
type Alternatives = string[][];

/**
 * Translates a JavaScript RegExp into a Java regex for a Whitelist. The Whitelist selects the topics for which
 * `regExp.test(name)` is true. Returns null if there is no simple translation.
 */
export function equivalentRegex({ source, flags }: RegExp): string | null {
  const tokenizer = new RegExp(/[uv]/.test(flags) ? `${UNICODE_ESCAPE}|${TOKEN}` : TOKEN, 'gsu');
  const tokens = source.match(tokenizer) ?? [];
  // Give up if a token cannot be translated, or if it is a nested character class, which the `v` flag allows.
  if (tokens.some((token) => UNTRANSLATED.test(token) || (flags.includes('v') && /^\[.*\[/.test(token))))
    return null;
  const whole = translated(tokens, flags).map((atoms) => forWholeNames(atoms, flags.includes('y')));
  const regex = (flags.includes('i') ? '(?i)' : '') + whole.join('|');
  try {
    topicPattern(regex);
    return regex;
  } catch {
    return null;
  }
}

/**
 * Returns the error message for a RegExp that was passed to select topics. It suggests an equivalent filter if
 * possible.
 */
export function regExpProblem(regExp: RegExp, filter = 'Whitelist'): string {
  const regex = equivalentRegex(regExp)?.replaceAll('\\', '\\\\');
  const advice =
    regex === undefined
      ? `pass a ${filter} to createMessageStreamsByFilter`
      : `for the same topics, call createMessageStreamsByFilter(new ${filter}('${regex}'))`;
  return `${String(regExp)} is a RegExp, but topics are selected with a Java regex for whole names: ${advice}`;
}

/** Removes the tokens up to the end of the current group from `tokens`, and returns their translation. */
function translated(tokens: string[], flags: string): Alternatives {
  let atoms: string[] = [];
  const alternatives = [atoms];
  for (let token = tokens.shift(); token !== undefined && token !== ')'; token = tokens.shift()) {
    if (token === '|') alternatives.push((atoms = []));
    else if (QUANTIFIER.test(token)) atoms.push(repeated(atoms.pop() ?? '', token));
    else if (token.startsWith('(')) {
      const body = translated(tokens, flags).map((inner) => inner.join(''));
      atoms.push(`${token.endsWith('>') ? '(' : token}${body.join('|')})`);
    } else atoms.push(PORTABLE.test(token) ? token : asClass(token, flags));
  }
  return alternatives;
}

/**
 * Applies a quantifier to an atom. `{n,m}` is rewritten without a comma, because a topic filter turns every comma into
 * `|`. A lazy modifier is dropped, because it does not affect whether a name matches.
 */
function repeated(atom: string, quantifier: string): string {
  const [, sign, min = '', comma, max] = QUANTIFIER.exec(quantifier) ?? [];
  if (sign !== undefined) return atom + sign;
  const required = `${atom}{${min}}`;
  if (comma === '') return required;
  return max === '' ? `${required}${atom}*` : `${required}(${atom}?){${Number(max) - Number(min)}}`;
}

/**
 * Translates a regex token that matches one character into an explicit character class. The class lists those
 * characters of legal topic names that the token matches.
 */
function asClass(token: string, flags: string): string {
  const one = new RegExp(token, flags.replace(/[gy]/g, ''));
  const matching = TOPIC_CHARACTERS.filter((character) => one.test(character));
  return matching.length === 0 ? String.raw`[^\w.-]` : `[${matching.join('')}]`;
}

/**
 * Joins the atoms and adds `.*` at each end that has no anchor. This is needed because a RegExp may match any part of a
 * name, whereas a filter must match the whole name.
 */
function forWholeNames(atoms: readonly string[], isSticky: boolean): string {
  const [first, last] = [atoms[0], atoms.at(-1)];
  const body = atoms.slice(first === '^' ? 1 : 0, last === '$' ? -1 : undefined).join('');
  const before = isSticky || first === '^' || first === '.*' ? '' : '.*';
  const after = last === '$' || last === '.*' ? '' : '.*';
  return before + body + after || '^$';
}
