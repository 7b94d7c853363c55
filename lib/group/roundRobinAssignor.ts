import type { TopicPartition } from '../common/types';
import { oncePerList, type Assignment, type Assignor, type SubscriberOrder } from './Assignor';

/**
 * Kafka's `roundrobin` strategy: the partitions of all topics are dealt to the subscribers in rotation, skipping
 * subscribers that do not subscribe to the partition's topic. The rotation continues across topics, so the input must
 * contain every topic of the group exactly once.
 *
 * @param rankOf - the sort key of a partition. Ties are broken by topic name and partition id.
 */
export function roundRobinAssignor(order: SubscriberOrder, rankOf: (at: TopicPartition) => number): Assignor {
  return {
    name: 'roundrobin',
    assign(topics) {
      const setOf = oncePerList((ids) => new Set(ids));
      const wanted = topics
        .filter(({ subscribers }) => subscribers.length > 0)
        .flatMap(({ topic, partitions, subscribers }) =>
          Array.from(new Set(partitions), (partition) => {
            return { topic, partition, candidates: setOf(subscribers), rank: rankOf({ topic, partition }) };
          }),
        )
        .sort((a, b) => a.rank - b.rank || compareByName(a, b));
      const lists = new Set(topics.map(({ subscribers }) => subscribers));
      const circle = [...new Set([...lists].flat())].sort(order);
      const assignment: Assignment = new Map(topics.map(({ topic }) => [topic, new Map<number, string>()]));
      let start = 0;
      for (const { topic, partition, candidates } of wanted) {
        const { id, index } = nextInCircle(circle, start, candidates);
        assignment.get(topic)?.set(partition, id);
        start = index + 1;
      }
      return assignment;
    },
  };
}

function compareByName(a: TopicPartition, b: TopicPartition): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1;
  return a.partition - b.partition;
}

/** Returns the first id in `circle` that is in `candidates`, searching from the index `start` and wrapping around. */
function nextInCircle(
  circle: readonly string[],
  start: number,
  candidates: ReadonlySet<string>,
): { readonly id: string; readonly index: number } {
  for (let step = 0; step < circle.length; step++) {
    const index = (start + step) % circle.length;
    const id = circle[index];
    if (id !== undefined && candidates.has(id)) return { id, index };
  }
  throw new RangeError('None of the candidates is in the circle');
}
