import { oncePerList, type Assignor, type SubscriberOrder } from './Assignor';
import { compareThreadIds } from './consumerId';

/**
 * Kafka's `range` strategy: each subscriber gets consecutive partitions of each topic. If they cannot be divided
 * equally, the first subscribers get one more.
 */
export function rangeAssignor(order: SubscriberOrder): Assignor {
  return {
    name: 'range',
    assign(topics) {
      const sorted = oncePerList((ids) => [...new Set(ids)].sort(order));
      return new Map(
        topics.map(({ topic, partitions, subscribers }) => [topic, divide(partitions, sorted(subscribers))]),
      );
    },
  };
}

/**
 * The range assignor whose subscribers are consumer threads. In a ZooKeeper group, it divides the partitions among the
 * threads of all members. In a coordinator group, it divides an eager member's partitions among that member's threads.
 */
export const THREAD_RANGE = rangeAssignor(compareThreadIds);

function divide(partitions: readonly number[], subscribers: readonly string[]): Map<number, string> {
  const inOrder = [...new Set(partitions)].sort((a, b) => a - b);
  const share = Math.floor(inOrder.length / subscribers.length);
  const extras = inOrder.length % subscribers.length;
  const owners = new Map<number, string>();
  for (const [index, subscriber] of subscribers.entries()) {
    const start = share * index + Math.min(index, extras);
    const end = start + share + (index < extras ? 1 : 0);
    // If this subscriber gets no partition, the remaining subscribers get none either.
    if (start === end) break;
    for (const partition of inOrder.slice(start, end)) owners.set(partition, subscriber);
  }
  return owners;
}
