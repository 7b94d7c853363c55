import { types } from 'node:util';

import type { Logger } from '../common/logger';
import { shownValue } from '../common/shownValue';
import { wrongArguments } from '../common/wrongArguments';
import { regExpProblem } from '../topicFilter/equivalentRegex';
import { isTopicFilter, type TopicFilter } from '../topicFilter/TopicFilter';
import { isLegalTopicName } from '../zookeeper/paths';

export type SubscriptionPattern = 'static' | 'white_list' | 'black_list';

/** The subscription of a member. */
export interface Subscription {
  readonly pattern: SubscriptionPattern;
  /** The number of streams, by topic name. For a whitelist or blacklist, the only key is the topic regex. */
  readonly subscription: ReadonlyMap<string, number>;
}

/**
 * A member's registration, read from a znode below `/consumers/[group]/ids`. If the znode's `pattern` field has an
 * unknown value, it is read as `static`, as in JVM members.
 */
export interface Registration extends Subscription {
  /** The path of the registration's znode, for error messages. */
  readonly path: string;
}

/**
 * The maximum total number of streams of one member. Every member of the group keeps a thread id per stream in memory,
 * so a larger number is rejected as a mistake or an attack.
 */
export const MAX_STREAMS_PER_MEMBER = 100_000;

/**
 * Validates a subscription that lists topic names. Registering an invalid subscription would block the rebalances of
 * all members.
 *
 * @throws ConnectorError CONFIG_INVALID, listing all problems
 */
export function subscriptionOf(
  topicCountMap: Record<string, number> | ReadonlyMap<string, number>,
): Subscription {
  const given: unknown = topicCountMap;
  const regExps = [given].flat().filter((one) => types.isRegExp(one));
  if (regExps.length > 0) throw wrongArguments(regExps.map((one) => regExpProblem(one)));
  if (isTopicFilter(given))
    throw wrongArguments(['topicCountMap takes topic names; pass a filter to createMessageStreamsByFilter']);
  if (!isRecordOrMap(given)) {
    throw wrongArguments([
      `topicCountMap must be an object or a Map of topic to number of streams, not ${shownValue(given)}`,
    ]);
  }
  const subscription = new Map<string, number>(
    types.isMap(topicCountMap) ? topicCountMap : Object.entries(topicCountMap),
  );
  const problems: string[] = [];
  let total = 0;
  for (const [topic, count] of subscription) {
    const regExp = regExpIn(topic);
    if (regExp !== null) problems.push(regExpProblem(regExp));
    else if (typeof topic !== 'string' || !isLegalTopicName(topic)) {
      problems.push(
        `${show(topic)} is not a valid topic name: use 1 to 255 of the characters a-z A-Z 0-9 . _ -`,
      );
    }
    const problem = countProblem(count, `the number of streams of ${show(topic)}`);
    if (problem === null) total += count;
    else problems.push(problem);
  }
  if (total > MAX_STREAMS_PER_MEMBER) {
    problems.push(tooManyStreams(total));
  }
  if (problems.length > 0) throw wrongArguments(problems);
  return { pattern: 'static', subscription };
}

/**
 * Validates a subscription by topic filter.
 *
 * @throws ConnectorError CONFIG_INVALID, listing all problems
 */
export function filterSubscriptionOf(filter: TopicFilter, numStreams: number): Subscription {
  const problems: string[] = [];
  if (types.isRegExp(filter)) problems.push(regExpProblem(filter));
  else if (!isTopicFilter(filter)) {
    problems.push(
      `the filter must be an unchanged Whitelist or Blacklist, not ${shownValue(filter)}; other members see only its regex`,
    );
  }
  const problem = countProblem(numStreams, 'the number of streams');
  if (problem !== null) problems.push(problem);
  else if (numStreams > MAX_STREAMS_PER_MEMBER) problems.push(tooManyStreams(numStreams));
  if (problems.length > 0) throw wrongArguments(problems);
  return { pattern: filter.pattern, subscription: new Map([[filter.regex, numStreams]]) };
}

/**
 * Checks the argument of `removeMessageStreams`.
 *
 * @throws ConnectorError CONFIG_INVALID
 */
export function topicsGiven(topics: Iterable<string>): ReadonlySet<string> {
  const given: unknown = topics;
  const isList = typeof given === 'object' && given !== null && Symbol.iterator in given;
  const names = new Set<unknown>(isList ? topics : []);
  if (isList && [...names].every((name) => typeof name === 'string')) return names as Set<string>;
  throw wrongArguments([
    `removeMessageStreams takes a list of topic names, such as ['orders'], not ${shownValue(given)}`,
  ]);
}

/**
 * Returns the RegExp that the user passed instead of a topic name, or null. A RegExp used as an object key has been
 * converted to a string like `/a.+/i`, so such strings are recognised too.
 */
function regExpIn(topic: unknown): RegExp | null {
  if (types.isRegExp(topic)) return topic;
  const [, source, flags] = (typeof topic === 'string' ? /^\/(.+)\/([a-z]*)$/.exec(topic) : null) ?? [];
  try {
    return source === undefined ? null : new RegExp(source, flags);
  } catch {
    return null;
  }
}

function countProblem(count: unknown, subject: string): string | null {
  if (typeof count === 'number' && Number.isSafeInteger(count) && count >= 1) return null;
  return `${subject} must be a whole number from 1, not ${shownValue(count)}`;
}

function tooManyStreams(total: number): string {
  return `${total} streams are too many: one member can have at most ${MAX_STREAMS_PER_MEMBER}`;
}

/**
 * Returns true for a plain object or a Map. It checks the string tag, because objects from another realm, such as a
 * test runner's, have a different prototype.
 */
function isRecordOrMap(given: unknown): boolean {
  return ['[object Object]', '[object Map]'].includes(Object.prototype.toString.call(given));
}

function show(value: unknown): string {
  return typeof value === 'string' ? JSON.stringify(value) : shownValue(value);
}

/** Warns about subscribed topics that do not exist. They may be created later, but their names may also be misspelt. */
export function warnOfAbsentTopics(logger: Logger, topics: readonly string[]): void {
  for (const topic of topics) logger.warn(`topic "${topic}" does not exist (yet)`);
}

export function warnOfEmptyFilter(logger: Logger, { pattern, subscription }: Subscription): void {
  const [regex = ''] = subscription.keys();
  const filter = pattern === 'white_list' ? 'Whitelist' : 'Blacklist';
  const hint =
    'It is a Java regex for whole names: to select all names that begin with "orders", write "orders.*", not "orders*"';
  logger.warn(`the ${filter} "${regex}" selects no existing topic. ${hint}`);
}
