import { types } from 'node:util';

import { ConnectorError } from './errors';
import type { NextOffsetLike, PauseTarget, SeekTarget } from './positionTypes';
import { shownValue } from './shownValue';
import type { NextOffset, TopicPartition } from './types';
import { wrongArguments } from './wrongArguments';

const OFFSET_RANGE = 'a whole number from 0 to 2^53 - 1';

/**
 * A position in a partition's log whose offset must be looked up at the leader: the start, the end, or a timestamp in
 * milliseconds since 1970.
 */
export type LogPlace = 'smallest' | 'largest' | number;

/**
 * Validates that every entry in a list from the application has a topic and a partition, and returns the entries.
 *
 * @param list - the application's argument
 * @param wanted - the start of the error message, such as "commitOffsets takes a list of ..."
 * @throws ConnectorError CONFIG_INVALID, listing all problems
 */
export function partitionsGiven<T extends TopicPartition>(list: Iterable<T>, wanted: string): T[] {
  return entriesGiven(list, wanted, problemOf);
}

/** Validates that an argument from the application has a topic and a partition, and returns it. */
export function partitionGiven<T extends TopicPartition>(entry: T, wanted: string): T {
  return partitionsGiven([entry], wanted)[0] as T;
}

/** Validates the argument of `pause` or `resume`, a list of partitions or whole topics, and returns its entries. */
export function pauseTargetsGiven(call: 'pause' | 'resume', list: Iterable<PauseTarget>): PauseTarget[] {
  return entriesGiven(list, `${call} takes a list of { topic, partition } or { topic }`, pauseProblemOf);
}

/**
 * Validates an offset from the application, and returns the position with `nextOffset` converted to a number.
 *
 * @throws ConnectorError OFFSET_INVALID
 */
export function nextOffsetGiven(call: 'commitOffsets' | 'importOffsets', at: NextOffsetLike): NextOffset {
  const nextOffset = asNumber(at.nextOffset);
  if (isOffset(nextOffset)) return { topic: at.topic, partition: at.partition, nextOffset };
  throw invalidOffset(call, at, `${OFFSET_RANGE}, not ${shownValue(at.nextOffset)}`);
}

/**
 * Validates the argument of `seek`. Returns the offset, or the position in the log whose offset must be looked up.
 *
 * @throws ConnectorError OFFSET_INVALID
 */
export function seekTargetGiven(at: SeekTarget | NextOffsetLike): number | { readonly place: LogPlace } {
  const to = at.nextOffset;
  const offset = asNumber(to);
  if (isOffset(offset)) return offset;
  if (to === 'smallest' || to === 'earliest') return { place: 'smallest' };
  if (to === 'largest' || to === 'latest') return { place: 'largest' };
  if (types.isDate(to) && !Number.isNaN(to.getTime())) return { place: to.getTime() };
  const wanted = `${OFFSET_RANGE}, a Date, "smallest" ("earliest") or "largest" ("latest")`;
  throw invalidOffset('seek', at, `${wanted}, not ${shownValue(to)}`);
}

/**
 * Converts a bigint or a string of digits to a number, and returns other values unchanged. A value that is too large
 * becomes an unsafe integer, which `isOffset` rejects.
 */
function asNumber(value: unknown): unknown {
  return typeof value === 'bigint' || (typeof value === 'string' && /^\d+$/.test(value))
    ? Number(value)
    : value;
}

function isOffset(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}

function invalidOffset(call: string, at: TopicPartition, wanted: string): ConnectorError {
  const { topic, partition } = at;
  const hint =
    'offset' in at && !('nextOffset' in at)
      ? '; there is only offset: nextOffset is that of the next message to read'
      : '';
  const text = `${call}: nextOffset of ${topic}/${partition} must be ${wanted}${hint}`;
  return new ConnectorError('OFFSET_INVALID', text, { topic, partition });
}

function entriesGiven<T>(list: Iterable<T>, wanted: string, check: typeof problemOf): T[] {
  const given: unknown = list;
  if (typeof given !== 'object' || given === null || !(Symbol.iterator in given)) {
    throw wrongArguments([`${wanted}, not ${shownValue(given)}`]);
  }
  const entries = [...list];
  const problems = entries.flatMap((entry) => check(entry, wanted));
  if (problems.length > 0) throw wrongArguments(problems);
  return entries;
}

function problemOf(entry: unknown, wanted: string): string[] {
  if (typeof entry === 'object' && entry !== null) {
    const { topic, partition } = entry as Partial<Record<keyof TopicPartition, unknown>>;
    if (typeof topic === 'string' && typeof partition === 'number') return [];
  }
  return [`${wanted}, but one is ${shownValue(entry)}`];
}

/**
 * Validates one entry passed to `pause` or `resume`, and returns its problems. The entry must either have a `topic` and
 * a `partition`, or be exactly `{ topic }`, which means the whole topic. An entry such as `{ topic, partitions }` is
 * rejected, because the caller probably did not mean the whole topic.
 */
function pauseProblemOf(entry: unknown, wanted: string): string[] {
  const problems = problemOf(entry, wanted);
  if (typeof entry !== 'object' || entry === null || !('topic' in entry)) return problems;
  if (typeof entry.topic !== 'string') return problems;
  if ('partitions' in entry) {
    const ours = 'partitions.map((partition) => ({ topic, partition }))';
    return problems.map((problem) => `${problem}; instead of [{ topic, partitions }], pass ${ours}`);
  }
  if ('partition' in entry) return problems.map((problem) => `${problem}, whose partition is not a number`);
  return Object.keys(entry).every((name) => name === 'topic') ? [] : problems;
}
