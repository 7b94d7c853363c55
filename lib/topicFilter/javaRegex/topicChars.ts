/**
 * A set of characters that are allowed in topic names, represented as a string without duplicates. Every character
 * class is reduced to such a set, because other characters can never occur in a topic name.
 */
export type TopicChars = string;

/** All characters that are allowed in topic names, sorted by character code. */
export const ALL_TOPIC_CHARS: TopicChars =
  '-.0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz';

/** The maximum length of a topic name in any Kafka release. */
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

/**
 * Returns the characters of topic names whose code points are in the range `first` to `last`, inclusive. With
 * `ignoreCase`, it also returns letters whose other case is in the range.
 */
export function charsBetween(first: number, last: number, ignoreCase: boolean): TopicChars {
  const isBetween = (char: string): boolean => char.charCodeAt(0) >= first && char.charCodeAt(0) <= last;
  if (!ignoreCase) return topicChars(isBetween);
  return topicChars(
    (char) => isBetween(char.toLowerCase()) || isBetween(char.toUpperCase()) || isBetween(char),
  );
}

/** Returns true if the set contains both the uppercase and the lowercase form of each of its letters. */
export function isClosedUnderCase(chars: TopicChars): boolean {
  return Array.from(chars).every(
    (char) => chars.includes(char.toLowerCase()) && chars.includes(char.toUpperCase()),
  );
}

const UPPER = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ';
const LOWER = 'abcdefghijklmnopqrstuvwxyz';
const DIGITS = '0123456789';

/**
 * For each Unicode general category, the characters that are allowed in topic names. A regex may write a category with
 * the prefix "Is", as in `\p{IsLu}`.
 */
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

/** The characters of topic names in each POSIX class, such as `\p{Alpha}`. In Java, these classes cover only ASCII. */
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

/** Returns the characters of topic names that `\p{name}` matches, or undefined if the name is unknown. */
export function unicodeProperty(name: string): TopicChars | undefined {
  if (Object.hasOwn(POSIX, name)) return POSIX[name];
  const category = name.replace(/^Is/, '');
  if (EMPTY_CATEGORIES.has(category)) return '';
  return Object.hasOwn(CATEGORIES, category) ? CATEGORIES[category] : undefined;
}
