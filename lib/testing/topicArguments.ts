import { excerpt } from '../common/excerpt';
import type { EmbeddedTopicOptions } from './EmbeddedClusterOptions';
import { isTopicName } from './kafka/cluster/Topic';
import type { Generation } from './kafka/protocol/Generation';
import { checkTopicConfig } from './topicProperties';
import { ArgumentProblems } from './util/ArgumentProblems';

/** The cluster in which a topic is created. */
interface TopicContext {
  readonly kafka: Generation;
  /** Number of brokers. Their ids start at 1. */
  readonly brokers: number;
}

/** The most partitions that a topic may have. More could exhaust the memory of this process. */
export const MAX_PARTITIONS = 10_000;

const OPTIONS = ['partitions', 'replicas', 'assignment', 'config'] as const;
const EXPECTED = 'an object such as { partitions: 4, replicas: 2 }';

/**
 * Validates the arguments of `createTopic`.
 * @throws TypeError that lists every invalid argument
 */
export function validateTopic(name: unknown, options: unknown, context: TopicContext): void {
  const problems = new ArgumentProblems('createTopic').text('name', name);
  if (typeof name === 'string') checkTopicName(problems, name, context.kafka);
  checkTopicOptions(problems, options, context);
  problems.throwIfAny();
}

export function checkTopicName(problems: ArgumentProblems, name: string, kafka: Generation): boolean {
  const isValid = isTopicName(name, kafka);
  if (!isValid) {
    problems.add(
      `${excerpt(name)} is not a valid topic name. Valid are 1 to 249 letters, digits, ".", "_" and "-", except "." and ".."`,
    );
  }
  return isValid;
}

/**
 * Validates the options of a topic, and adds the errors to `problems`.
 * @param where - prefix for option names in error messages, such as `topics.orders.`
 */
export function checkTopicOptions(
  problems: ArgumentProblems,
  given: unknown,
  { kafka, brokers }: TopicContext,
  where = '',
): void {
  const subject = where === '' ? 'options' : where.slice(0, -1);
  const options = problems.fields(subject, given, OPTIONS, EXPECTED);
  if (brokers === 0) problems.add(`${subject}: a topic needs a broker, but the cluster has none`);
  if (options === null || brokers === 0) return;
  const { partitions, replicas, assignment, config } = options;
  if (partitions !== undefined) problems.wholeNumber(`${where}partitions`, partitions, 1, MAX_PARTITIONS);
  if (replicas !== undefined) {
    const expected = `a whole number from 1 to ${brokers}, the number of brokers`;
    problems.check(isWithin(replicas, brokers), `${where}replicas`, expected, replicas);
  }
  if (assignment !== undefined) {
    const isList = isAssignment(assignment, brokers);
    const expected = `a list with the broker ids of each partition, such as [[1, 2], [2, 1]] (ids 1 to ${brokers}, each once per partition)`;
    problems.check(isList, `${where}assignment`, expected, assignment);
    if (isList) checkSizes(problems, assignment, { partitions, replicas }, where);
    if (isList && kafka === '4') {
      const isEven = new Set(assignment.map(({ length }) => length)).size === 1;
      problems.check(
        isEven,
        `${where}assignment`,
        'a list with equally many replicas for each partition in Kafka 4',
        assignment,
      );
    }
  }
  if (config !== undefined) checkTopicConfig(problems, `${where}config`, config, kafka);
}

/** Returns the ids of the replica brokers for each partition. The options must have been validated. */
export function assignmentOf(options: EmbeddedTopicOptions, brokers: number): readonly (readonly number[])[] {
  const { partitions = 1, replicas = 1 } = options;
  return options.assignment ?? assignRoundRobin(0, partitions, brokers, replicas);
}

/**
 * Assigns replicas round-robin to the partitions numbered from `from` (inclusive) to `to` (exclusive). Partition p is
 * led by broker `(p % brokers) + 1`, and its other replicas are on the following brokers.
 */
export function assignRoundRobin(from: number, to: number, brokers: number, replicas: number): number[][] {
  return Array.from({ length: to - from }, (_, index) =>
    Array.from({ length: replicas }, (_none, replica) => ((from + index + replica) % brokers) + 1),
  );
}

function isWithin(value: unknown, max: number): boolean {
  return typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= max;
}

function isAssignment(given: unknown, brokers: number): given is readonly (readonly number[])[] {
  return isFilledList(given, MAX_PARTITIONS) && given.every((replicas) => isReplicas(replicas, brokers));
}

function isReplicas(given: unknown, brokers: number): boolean {
  return (
    isFilledList(given, brokers) &&
    given.every((id) => isWithin(id, brokers)) &&
    new Set(given).size === given.length
  );
}

function isFilledList(given: unknown, max: number): given is readonly unknown[] {
  return Array.isArray(given) && given.length >= 1 && given.length <= max;
}

/** Reports an error if the `partitions` or `replicas` option contradicts the explicit assignment. */
function checkSizes(
  problems: ArgumentProblems,
  assignment: readonly (readonly number[])[],
  { partitions, replicas }: { readonly partitions: unknown; readonly replicas: unknown },
  where: string,
): void {
  if (partitions !== undefined && partitions !== assignment.length) {
    const expected = `${assignment.length}, as in ${where}assignment, or left out`;
    problems.check(false, `${where}partitions`, expected, partitions);
  }
  const other = assignment.find(({ length }) => replicas !== undefined && length !== replicas);
  if (other !== undefined) {
    const expected = `${other.length}, as in ${where}assignment, or left out`;
    problems.check(false, `${where}replicas`, expected, replicas);
  }
}
