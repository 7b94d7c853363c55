import { types } from 'node:util';

import { MAX_INT } from '../common/delay';
import { partitionsGiven } from '../common/partitionArguments';
import { shownValue } from '../common/shownValue';
import type { TopicPartition } from '../common/types';
import { unknownNameProblems, wrongArguments } from '../common/wrongArguments';

/* Runtime checks of the arguments of `GroupAdmin`, because JavaScript callers can pass anything. */

const MAX_GROUP_BYTES = 0x7fff;

function check(isRight: boolean, name: string, value: unknown, expected: string): void {
  if (!isRight) throw wrongArguments([`${name}: got ${shownValue(value)}; expected ${expected}`]);
}

export function assertGroup(group: unknown): void {
  const isName = typeof group === 'string' && group !== '' && Buffer.byteLength(group) <= MAX_GROUP_BYTES;
  check(isName, 'group', group, 'the name of a group');
}

export function assertInstanceId(id: unknown): void {
  check(typeof id === 'string' && id !== '', 'instanceId', id, 'the group.instance.id of a member');
}

export function assertTopics(topics: readonly (string | TopicPartition)[]): void {
  check(
    Array.isArray(topics) && topics.length > 0,
    'topics',
    topics,
    'a list of topics and { topic, partition }',
  );
  partitionsGiven(
    topics.filter((one) => typeof one !== 'string'),
    'topics takes names and { topic, partition }',
  );
}

export function assertTopic(topic: unknown): void {
  check(typeof topic === 'string', 'topic', topic, 'the name of a topic');
}

export function assertLogPlace(at: unknown): void {
  check(isLogPlace(at), 'at', at, "'earliest', 'latest' or a Date");
}

export function assertMilliseconds(name: string, ms: unknown): void {
  check(typeof ms === 'number' && ms >= 1 && ms <= MAX_INT, name, ms, `milliseconds from 1 to ${MAX_INT}`);
}

function assertFlag(name: string, value: unknown): void {
  check(value === undefined || typeof value === 'boolean', name, value, 'true or false');
}

const OPTIONS = {
  group: (value: unknown) => {
    if (value !== undefined) assertGroup(value);
  },
  topic: (value: unknown) => {
    if (value !== undefined) assertTopic(value);
  },
  intervalMs: (value: unknown) => assertMilliseconds('intervalMs', value ?? 1),
  waitMs: (value: unknown) => assertMilliseconds('waitMs', value === undefined ? 1 : value),
  execute: (value: unknown) => assertFlag('execute', value),
  skipUnread: (value: unknown) => assertFlag('skipUnread', value),
  topics: (value: unknown) =>
    check(
      value === 'all' || (Array.isArray(value) && value.length > 0),
      'topics',
      value,
      "'all', or a list of topics and { topic, partition }",
    ),
  to: (value: unknown) =>
    check(
      isTarget(value),
      'to',
      value,
      "'earliest', 'latest', a Date, { offset } or { shiftBy } with a whole number",
    ),
};

/** Throws if `options` has a property that is not listed in `names`, or if a listed option has an invalid value. */
export function assertOptions(
  method: string,
  options: object,
  names: readonly (keyof typeof OPTIONS)[],
): void {
  const problems = unknownNameProblems(options, names, `the options of ${method}`);
  if (problems.length > 0) throw wrongArguments(problems);
  for (const name of names) OPTIONS[name](Reflect.get(options, name));
}

function isLogPlace(at: unknown): boolean {
  return types.isDate(at) ? !Number.isNaN(at.getTime()) : at === 'earliest' || at === 'latest';
}

function isTarget(to: unknown): boolean {
  if (isLogPlace(to)) return true;
  if (typeof to !== 'object' || to === null || Object.keys(to).length !== 1) return false;
  if ('offset' in to) return Number.isSafeInteger(to.offset) && Number(to.offset) >= 0;
  return 'shiftBy' in to && Number.isSafeInteger(to.shiftBy);
}
