import { excerpt } from '../../common/excerpt';
import { UnsupportedRegex } from './RegexReader';
import {
  lengthBehind,
  looksAround,
  mayBeEmpty,
  isOptional,
  type RegexNode,
  type RepeatNode,
} from './regexTree';
import { ALL_TOPIC_CHARS, type TopicChars } from './topicChars';

/**
 * Returns the source of a JavaScript regex that matches the same topic names as the parsed Java regex.
 *
 * @throws UnsupportedRegex if the regex cannot be translated exactly
 */
export function toJavaScript(tree: RegexNode): string {
  return new JavaScriptWriter().write(tree, false);
}

class JavaScriptWriter {
  /** The number of atomic groups written so far. It gives each of their capture groups a unique name. */
  #atomicGroups = 0;

  /**
   * Returns the JavaScript source for a node.
   *
   * @param onlyFirst - true if the node is inside an atomic group. Only the first match counts there, so the
   * translation must also preserve the order in which matches are tried.
   */
  write(node: RegexNode, onlyFirst: boolean): string {
    switch (node.kind) {
      case 'chars':
        return classOf(node.chars);
      case 'anchor':
        return node.text;
      case 'look':
        if (node.opening.startsWith('(?<')) lengthBehind(node.body);
        return `${node.opening}${this.write(node.body, false)})`;
      case 'sequence':
        return node.parts.map((part) => this.write(part, onlyFirst)).join('');
      case 'choice':
        return node.options.map((option) => this.write(option, onlyFirst)).join('|');
      case 'group':
        return `(?:${this.write(node.body, onlyFirst)})`;
      case 'atomic':
        return this.#atomic(node.body);
      case 'repeat':
        return node.mode === 'possessive' ? this.#possessive(node) : this.#repeat(node, onlyFirst);
    }
  }

  /**
   * Emulates an atomic group, which JavaScript lacks. A look-ahead, which is never backtracked into, captures the text,
   * and a backreference then consumes it.
   */
  #atomic(node: RegexNode): string {
    const name = `atomic${++this.#atomicGroups}`;
    return `(?=(?<${name}>${this.write(node, true)}))\\k<${name}>`;
  }

  /**
   * Translates a possessive quantifier, such as `*+`, into an atomic group around the whole loop. If the repeated
   * element is a group, that group is made atomic as well, because Java does not backtrack into a single repetition.
   */
  #possessive(node: RepeatNode): string {
    const body: RegexNode = node.body.kind === 'group' ? { kind: 'atomic', body: node.body } : node.body;
    return this.#atomic({ ...node, body, mode: 'greedy' });
  }

  #repeat(node: RepeatNode, onlyFirst: boolean): string {
    if (node.body.kind === 'group') checkEmptyRepetitions(node, onlyFirst);
    const body = this.write(node.body, onlyFirst);
    const isLazy = node.mode === 'lazy';
    // Write `?` as an alternation. JavaScript's `?` rejects an empty match of its body, which would change the order in
    // which matches are tried.
    if (isOptional(node)) return isLazy ? `(?:|${body})` : `(?:${body}|)`;
    const count = node.max === Infinity ? (node.min === 0 ? '*' : '+') : `{${node.min}}`;
    return `${node.body.kind === 'chars' ? body : `(?:${body})`}${count}${isLazy ? '?' : ''}`;
  }
}

/**
 * Throws if Java and JavaScript might evaluate a repeated group differently. That can happen if the group can match an
 * empty string. Java ends the loop at the first empty repetition, even if the minimum count has not been reached.
 * JavaScript counts empty repetitions towards the minimum, and rejects them once the minimum has been reached.
 */
function checkEmptyRepetitions(node: RepeatNode, onlyFirst: boolean): void {
  if (isOptional(node) || !mayBeEmpty(node.body)) return;
  if (onlyFirst) {
    throw new UnsupportedRegex(
      `${excerpt(node.text)}: a repeated group that may match nothing, within an atomic group, is not supported`,
    );
  }
  if (node.min > 1 && looksAround(node.body)) {
    throw new UnsupportedRegex(
      `${excerpt(node.text)}: Java ends counted repetitions at the first one that matches nothing; that is not supported ` +
        'for a group with an anchor or a look-around',
    );
  }
}

function classOf(chars: TopicChars): string {
  if (chars === ALL_TOPIC_CHARS) return '.';
  if (chars.length === 1) return literal(chars);
  return `[${rangesOf(chars).join('')}]`;
}

/**
 * Compresses characters into ranges such as `a-z`, for use in a character class. `chars` must be sorted by character
 * code.
 */
function rangesOf(chars: TopicChars): string[] {
  const ranges: { first: string; last: string }[] = [];
  for (const char of chars) {
    const range = ranges.at(-1);
    if (range !== undefined && range.last.charCodeAt(0) + 1 === char.charCodeAt(0)) range.last = char;
    else ranges.push({ first: char, last: char });
  }
  return ranges.map(({ first, last }) => (first === last ? literal(first) : `${literal(first)}-${last}`));
}

function literal(char: string): string {
  return char === '.' || char === '-' ? `\\${char}` : char;
}
