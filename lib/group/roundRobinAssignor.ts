import type { TopicPartition } from '../common/types';
import { oncePerList, type Assignment, type Assignor, type SubscriberOrder } from './Assignor';

/**
 * Kafka's `roundrobin` strategy: the partitions of all topics go to the subscribers in turn. One that does not read the
 * topic is skipped, and the turn continues after the one that got the partition. So it needs all topics of the group,
 * each of them once.
 *
 * @param rankOf - orders the partitions; among equal ranks, topic and partition number decide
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
      let turn = 0;
      for (const { topic, partition, candidates } of wanted) {
        const { id, index } = nextInCircle(circle, turn, candidates);
        assignment.get(topic)?.set(partition, id);
        turn = index + 1;
      }
      return assignment;
    },
  };
}

function compareByName(a: TopicPartition, b: TopicPartition): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1;
  return a.partition - b.partition;
}

/** The first of the candidates in the circle, starting at `turn`. */
function nextInCircle(
  circle: readonly string[],
  turn: number,
  candidates: ReadonlySet<string>,
): { readonly id: string; readonly index: number } {
  for (let step = 0; step < circle.length; step++) {
    const index = (turn + step) % circle.length;
    const id = circle[index];
    if (id !== undefined && candidates.has(id)) return { id, index };
  }
  throw new RangeError('None of the candidates is in the circle');
}
