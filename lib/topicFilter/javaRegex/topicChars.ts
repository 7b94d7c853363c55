/**
 * A set of characters that can be in topic names, as a string without repetition. Other characters do not matter for
 * topic names, so every character class is reduced to such a set.
 */
export type TopicChars = string;

/** All characters of topic names, ordered by their code. */
export const ALL_TOPIC_CHARS: TopicChars =
  '-.0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz';

/** The length of the longest topic name. */
export const MAX_TOPIC_LENGTH = 255;

export function topicChars(isIn: (char: string) => boolean): TopicChars {
  return Array.from(ALL_TOPIC_CHARS).filter(isIn).join('');
}

export function complement(chars: TopicChars): TopicChars {
  return topicChars((char) => !chars.includes(char));
}

export function union(one: TopicChars, other: TopicChars): TopicChars {
  return topicChars((char) => one.includes(char) || other.includes(char));
}

export function intersection(one: TopicChars, other: TopicChars): TopicChars {
  return topicChars((char) => one.includes(char) && other.includes(char));
}

/** The characters between two code points. If the regex ignores case, also those that match in the other case. */
export function charsBetween(first: number, last: number, ignoreCase: boolean): TopicChars {
  const isBetween = (char: string): boolean => char.charCodeAt(0) >= first && char.charCodeAt(0) <= last;
  if (!ignoreCase) return topicChars(isBetween);
  return topicChars(
    (char) => isBetween(char.toLowerCase()) || isBetween(char.toUpperCase()) || isBetween(char),
  );
}

/** Whether each letter is included in both cases or not at all. */
export function isClosedUnderCase(chars: TopicChars): boolean {
  return Array.from(chars).every(
    (char) => chars.includes(char.toLowerCase()) && chars.includes(char.toUpperCase()),
  );
}

const UPPER = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ';
const LOWER = 'abcdefghijklmnopqrstuvwxyz';
const DIGITS = '0123456789';

/** The topic characters of each general category. Its name may also start with "Is". */
const CATEGORIES: Readonly<Record<string, TopicChars>> = {
  L: UPPER + LOWER,
  LC: UPPER + LOWER,
  Lu: UPPER,
  Ll: LOWER,
  N: DIGITS,
  Nd: DIGITS,
  P: '-._',
  Pc: '_',
  Pd: '-',
  Po: '.',
};

const EMPTY_CATEGORIES = new Set(
  'Lt Lm Lo M Mn Me Mc Nl No Ps Pe Pi Pf S Sm Sc Sk So Z Zs Zl Zp C Cc Cf Co Cs Cn'.split(' '),
);

/** The POSIX classes, which contain only ASCII characters in Java. */
const POSIX: Readonly<Record<string, TopicChars>> = {
  Lower: LOWER,
  Upper: UPPER,
  ASCII: ALL_TOPIC_CHARS,
  Alpha: UPPER + LOWER,
  Digit: DIGITS,
  Alnum: DIGITS + UPPER + LOWER,
  Punct: '-._',
  Graph: ALL_TOPIC_CHARS,
  Print: ALL_TOPIC_CHARS,
  Blank: '',
  Cntrl: '',
  XDigit: `${DIGITS}ABCDEFabcdef`,
  Space: '',
};

/** The topic characters of `\p{name}`; undefined for an unknown name. */
export function unicodeProperty(name: string): TopicChars | undefined {
  if (Object.hasOwn(POSIX, name)) return POSIX[name];
  const category = name.replace(/^Is/, '');
  if (EMPTY_CATEGORIES.has(category)) return '';
  return Object.hasOwn(CATEGORIES, category) ? CATEGORIES[category] : undefined;
}
