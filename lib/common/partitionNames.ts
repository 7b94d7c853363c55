import type { TopicPartition } from './types';

/** Returns `topic/partition` for use as a map key. The key is unique because topic names cannot contain a slash. */
export function keyOf(at: TopicPartition): string {
  return `${at.topic}/${at.partition}`;
}

/** Returns a new object with only `topic` and `partition`, so that no internal state is exposed to the application. */
export function barePartition({ topic, partition }: TopicPartition): TopicPartition {
  return { topic, partition };
}

/** Returns the partitions in `all` that are not in `some`. */
export function without<P extends TopicPartition>(all: Iterable<P>, some: readonly TopicPartition[]): P[] {
  const keys = new Set(some.map(keyOf));
  return [...all].filter((at) => !keys.has(keyOf(at)));
}

/** The maximum number of items that are listed in a log message. */
const MAX_NAMED = 10;

/** Formats partitions for a log message, such as `orders/0, orders/1`. A long list is shortened. */
export function namesOf(partitions: readonly TopicPartition[]): string {
  return shortList(partitions.map(keyOf));
}

/** Joins the first `MAX_NAMED` items with commas for a log message, and appends the number of omitted items. */
export function shortList(items: readonly (string | number)[]): string {
  const others = items.length - MAX_NAMED;
  return items.slice(0, MAX_NAMED).join(', ') + (others > 0 ? ` and ${others} others` : '');
}
