import { ConnectorError } from './errors';
import { shownValue } from './shownValue';
import type { TopicPartition } from './types';
import { wrongArguments } from './wrongArguments';

/**
 * Checks that each entry of a list passed by the application is a partition.
 *
 * @param list - the argument
 * @param wanted - what it should be, such as `commitOffsets takes a list of { topic, partition, nextOffset }`
 * @throws ConnectorError CONFIG_INVALID with all problems
 */
export function partitionsGiven<T extends TopicPartition>(list: Iterable<T>, wanted: string): T[] {
  const given: unknown = list;
  if (typeof given !== 'object' || given === null || !(Symbol.iterator in given)) {
    throw wrongArguments([`${wanted}, not ${shownValue(given)}`]);
  }
  const entries = [...list];
  const problems = entries.flatMap((entry) => problemOf(entry, wanted));
  if (problems.length > 0) throw wrongArguments(problems);
  return entries;
}

/** The same for one partition. */
export function partitionGiven<T extends TopicPartition>(entry: T, wanted: string): T {
  return partitionsGiven([entry], wanted)[0] as T;
}

/** @throws ConnectorError OFFSET_INVALID for an invalid position */
export function assertOffset(
  call: 'commitOffsets' | 'seek' | 'importOffsets',
  { topic, partition }: TopicPartition,
  nextOffset: number,
): void {
  if (Number.isSafeInteger(nextOffset) && nextOffset >= 0) return;
  const wanted = `a whole number from 0${call === 'seek' ? ', or "smallest" or "largest"' : ''}`;
  const text = `${call}: nextOffset of ${topic}/${partition} must be ${wanted}, not ${shownValue(nextOffset)}`;
  throw new ConnectorError('OFFSET_INVALID', text, { topic, partition });
}

function problemOf(entry: unknown, wanted: string): string[] {
  if (typeof entry === 'object' && entry !== null) {
    const { topic, partition } = entry as Partial<Record<keyof TopicPartition, unknown>>;
    if (typeof topic === 'string' && typeof partition === 'number') return [];
  }
  return [`${wanted}, but one is ${shownValue(entry)}`];
}
