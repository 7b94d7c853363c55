import { types } from 'node:util';

import { ConnectorError } from '../common/errors';
import { shownValue } from '../common/shownValue';
import { wrongArguments } from '../common/wrongArguments';
import { regExpProblem } from './equivalentRegex';
import { filterText, internalTopics, topicPattern, type TopicPattern } from './topicPattern';

/**
 * The property key that identifies a TopicFilter. Unlike `instanceof`, it works across realms and copies of this
 * package.
 */
const BRAND = Symbol.for('zookeeper-consumer-connector.TopicFilter');

/**
 * Selects the topics that a member consumes, including topics that are created later. It corresponds to
 * kafka.consumer.TopicFilter in the JVM client. Use a {@link Whitelist} or a {@link Blacklist}.
 *
 * The constructor takes a regex in Java syntax that must match the whole topic name, because JVM members of the group
 * evaluate the same regex. As in the JVM client, commas separate alternatives, and spaces and surrounding quotes are
 * removed. A dot matches any character, so write `logs\.web` for the topic "logs.web".
 *
 * Other members of the group see only the regex, so overriding a method of this class has no effect on them.
 */
export abstract class TopicFilter {
  /**
   * The regex that is registered for the group: the constructor's argument with commas replaced by `|`, and with spaces
   * and surrounding quotes removed.
   */
  readonly regex: string;
  /** The kind of filter. This value is written to the `pattern` field of the member's registration in ZooKeeper. */
  abstract readonly pattern: 'white_list' | 'black_list';
  /** @internal */
  readonly [BRAND] = true;
  readonly #matcher: TopicPattern;

  /**
   * Creates a filter from a regex in Java syntax.
   *
   * @throws ConnectorError CONFIG_INVALID for a regex that Java rejects, or that cannot be evaluated exactly as in Java
   */
  constructor(regex: string) {
    const given: unknown = regex;
    if (types.isRegExp(given)) throw wrongArguments([regExpProblem(given, new.target.name)]);
    if (typeof given !== 'string')
      throw wrongArguments([`the regex of a topic filter must be a string, not ${shownValue(given)}`]);
    this.regex = filterText(given);
    if (this.regex === '') throw wrongArguments(['the regex of a topic filter must not be empty']);
    try {
      this.#matcher = topicPattern(this.regex);
    } catch (error) {
      throw ConnectorError.is(error) ? wrongArguments([error.message]) : error;
    }
  }

  /**
   * Returns true if the filter selects the topic. If `excludeInternalTopics` is true, Kafka's internal topics are never
   * selected, as with the setting `exclude.internal.topics`.
   *
   * @throws ConnectorError REGISTRATION_INVALID if matching takes too long, for example because of exponential
   * backtracking
   */
  isTopicAllowed(topic: string, excludeInternalTopics = true): boolean {
    if (excludeInternalTopics && internalTopics.includes(topic)) return false;
    return this.#matcher.test(topic) === (this.pattern === 'white_list');
  }
}

/** A topic filter that selects the topics whose whole name matches the regex. */
export class Whitelist extends TopicFilter {
  /** Identifies the filter as a whitelist. */
  readonly pattern = 'white_list';
}

/** A topic filter that selects all topics except those whose whole name matches the regex. */
export class Blacklist extends TopicFilter {
  /** Identifies the filter as a blacklist. */
  readonly pattern = 'black_list';
}

/**
 * Returns true if the value is a Whitelist or Blacklist that does not override `isTopicAllowed`. Overrides are refused
 * because the other members of the group see only the filter's regex, and would disagree with this member about which
 * topics it consumes.
 */
export function isTopicFilter(value: unknown): value is TopicFilter {
  if (typeof value !== 'object' || value === null || !(BRAND in value)) return false;
  const { pattern, regex } = value as { readonly pattern?: unknown; readonly regex?: unknown };
  const isKnown = pattern === 'white_list' || pattern === 'black_list';
  return isKnown && typeof regex === 'string' && !isOverridden(value, 'isTopicAllowed');
}

/** Returns true if a subclass, or the object itself, overrides the base class's method with this name. */
function isOverridden(value: object, method: string): boolean {
  const owners: object[] = [];
  for (let at: object | null = value; at !== null; at = Object.getPrototypeOf(at) as object | null) {
    if (Object.hasOwn(at, method)) owners.push(at);
  }
  return owners.length > 1;
}
