import { excerpt } from '../../common/excerpt';
import { UnsupportedRegex } from './RegexReader';
import { MAX_TOPIC_LENGTH, type TopicChars } from './topicChars';

/** A parsed Java regex, as far as it matters for whole topic names. */
export type RegexNode =
  | CharsNode
  | AnchorNode
  | LookNode
  | RepeatNode
  | { readonly kind: 'sequence'; readonly parts: readonly RegexNode[] }
  | { readonly kind: 'choice'; readonly options: readonly RegexNode[] }
  /** `(...)`, `(?<name>...)`, `(?:...)` or `(?i:...)`. Nothing refers to captured text. */
  | { readonly kind: 'group'; readonly body: RegexNode }
  /** `(?>...)`: only the first way in which the body matches counts. */
  | { readonly kind: 'atomic'; readonly body: RegexNode };

/** One of these characters. If there are none, nothing in a topic name matches. */
export interface CharsNode {
  readonly kind: 'chars';
  readonly chars: TopicChars;
}

/** The start or end of the name, or a word boundary (or its opposite). These mean the same in JavaScript. */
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
  /** 1 for `?`, Infinity for `*` and `+`, otherwise the same as `min`. */
  readonly max: number;
  readonly mode: 'greedy' | 'lazy' | 'possessive';
  /** The original text, for messages. */
  readonly text: string;
}

/** Whether the quantifier is `?`, which Java treats as a choice and not as a loop. */
export function isOptional({ min, max }: RepeatNode): boolean {
  return min === 0 && max === 1;
}

/** Whether the node may match without consuming a character. */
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

/** Whether the node contains an anchor or a look-around, so that an empty match depends on the position. */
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

/** The length of the longest text that a look-behind can match. Java must be able to determine it, too. */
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
 * Whether all matches have the same length, as Java sees it: it assumes different lengths for alternatives and optional
 * parts, even if they are equal.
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
