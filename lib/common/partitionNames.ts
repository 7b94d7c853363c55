import type { TopicPartition } from './types';

/** The key of a partition in maps. Topic names contain no slash. */
export function keyOf(at: TopicPartition): string {
  return `${at.topic}/${at.partition}`;
}

/** A copy with only the topic and the number, so that the application sees no internal state. */
export function barePartition({ topic, partition }: TopicPartition): TopicPartition {
  return { topic, partition };
}

/** The partitions of the first list that are not in the second. */
export function without<P extends TopicPartition>(all: Iterable<P>, some: readonly TopicPartition[]): P[] {
  const keys = new Set(some.map(keyOf));
  return [...all].filter((at) => !keys.has(keyOf(at)));
}

/** More names would only make the message longer. */
const MAX_NAMED = 10;

/** Partitions as they are listed in a log message. */
export function namesOf(partitions: readonly TopicPartition[]): string {
  return shortList(partitions.map(keyOf));
}

/** The first of these items and the number of the others, for a log message. */
export function shortList(items: readonly (string | number)[]): string {
  const others = items.length - MAX_NAMED;
  return items.slice(0, MAX_NAMED).join(', ') + (others > 0 ? ` and ${others} others` : '');
}
