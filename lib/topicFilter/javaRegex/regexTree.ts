import { excerpt } from '../../common/excerpt';
import { UnsupportedRegex } from './RegexReader';
import { MAX_TOPIC_LENGTH, type TopicChars } from './topicChars';

/** A node in the syntax tree of a Java regex. The tree keeps only what matters for matching whole topic names. */
export type RegexNode =
  | CharsNode
  | AnchorNode
  | LookNode
  | RepeatNode
  | { readonly kind: 'sequence'; readonly parts: readonly RegexNode[] }
  | { readonly kind: 'choice'; readonly options: readonly RegexNode[] }
  /**
   * A group: `(...)`, `(?<name>...)`, `(?:...)` or `(?i:...)`. Captures are ignored, as backreferences are unsupported.
   */
  | { readonly kind: 'group'; readonly body: RegexNode }
  /** An atomic group, `(?>...)`: once its body has matched, the engine does not backtrack into it. */
  | { readonly kind: 'atomic'; readonly body: RegexNode };

/** Matches one character from `chars`. If `chars` is empty, the node never matches. */
export interface CharsNode {
  readonly kind: 'chars';
  readonly chars: TopicChars;
}

/**
 * Matches the start or end of the topic name, a word boundary, or a non-boundary. Each value of `text` has the same
 * meaning in Java and JavaScript regexes.
 */
export interface AnchorNode {
  readonly kind: 'anchor';
  readonly text: '^' | '$' | '\\b' | '\\B';
}

export interface LookNode {
  readonly kind: 'look';
  readonly opening: '(?=' | '(?!' | '(?<=' | '(?<!';
  readonly body: RegexNode;
}

export interface RepeatNode {
  readonly kind: 'repeat';
  readonly body: RegexNode;
  readonly min: number;
  /** The maximum number of repetitions: 1 for `?`, Infinity for `*` and `+`, and equal to `min` for `{n}`. */
  readonly max: number;
  readonly mode: 'greedy' | 'lazy' | 'possessive';
  /** The source text of the node, for use in error messages. */
  readonly text: string;
}

/** Returns true if the quantifier is `?`. Java implements that quantifier as an alternation rather than as a loop. */
export function isOptional({ min, max }: RepeatNode): boolean {
  return min === 0 && max === 1;
}

/** Returns true if the node can match without consuming a character. */
export function mayBeEmpty(node: RegexNode): boolean {
  switch (node.kind) {
    case 'chars':
      return false;
    case 'anchor':
    case 'look':
      return true;
    case 'sequence':
      return node.parts.every(mayBeEmpty);
    case 'choice':
      return node.options.some(mayBeEmpty);
    case 'group':
    case 'atomic':
      return mayBeEmpty(node.body);
    case 'repeat':
      return node.min === 0 || mayBeEmpty(node.body);
  }
}

/**
 * Returns true if the node contains an anchor or a look-around. Such a node may match an empty string at some positions
 * in a topic name, but not at others.
 */
export function looksAround(node: RegexNode): boolean {
  switch (node.kind) {
    case 'chars':
      return false;
    case 'anchor':
    case 'look':
      return true;
    case 'sequence':
      return node.parts.some(looksAround);
    case 'choice':
      return node.options.some(looksAround);
    default:
      return looksAround(node.body);
  }
}

/**
 * Returns the maximum length of the text that the body of a look-behind can match. Throws if Java might be unable to
 * determine that length, because Java then rejects the regex.
 */
export function lengthBehind(node: RegexNode): number {
  switch (node.kind) {
    case 'chars':
      return 1;
    case 'anchor':
    case 'look':
      return 0;
    case 'sequence':
      return node.parts.reduce((length, part) => checked(length + lengthBehind(part)), 0);
    case 'choice':
      return Math.max(...node.options.map(lengthBehind));
    case 'group':
      return lengthBehind(node.body);
    case 'atomic':
      throw new UnsupportedRegex('an atomic group within a look-behind is not supported');
    case 'repeat':
      break;
  }
  if (node.mode === 'possessive') {
    throw new UnsupportedRegex(
      `${excerpt(node.text)}: a possessive quantifier within a look-behind is not supported`,
    );
  }
  if (
    node.max === Infinity ||
    (!isOptional(node) && node.body.kind === 'group' && !hasFixedLength(node.body))
  ) {
    throw new UnsupportedRegex(
      `${excerpt(node.text)}: Java may not be able to determine the length of a look-behind with this`,
    );
  }
  return checked(node.max * lengthBehind(node.body));
}

function checked(length: number): number {
  if (length <= MAX_TOPIC_LENGTH) return length;
  throw new UnsupportedRegex(
    `a look-behind of more than ${MAX_TOPIC_LENGTH} characters is longer than any topic name`,
  );
}

/**
 * Returns true if Java considers all matches of the node to have the same length. Java never does so for alternatives
 * and optional parts, even if their lengths are in fact equal.
 */
function hasFixedLength(node: RegexNode): boolean {
  switch (node.kind) {
    case 'chars':
    case 'anchor':
    case 'look':
      return true;
    case 'sequence':
      return node.parts.every(hasFixedLength);
    case 'choice':
      return false;
    case 'group':
    case 'atomic':
      return hasFixedLength(node.body);
    case 'repeat':
      return node.min === node.max && hasFixedLength(node.body);
  }
}
