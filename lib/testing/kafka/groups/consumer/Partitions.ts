import type { PartitionsOfTopic } from '../../../../kafka/protocol/consumerGroupHeartbeat';
import type { KafkaState } from '../../cluster/KafkaState';

/**
 * A set of partitions, each written as "<topic id>:<partition>". Because topic ids are used, the partitions of a
 * recreated topic differ from those of the deleted topic.
 */
export type Partitions = ReadonlySet<string>;

type Topics = KafkaState['topics'];

export const NO_PARTITIONS: Partitions = new Set();

export function keyOf(topicId: string, partition: number): string {
  return `${topicId}:${partition}`;
}

export function partitionsIn(topics: readonly PartitionsOfTopic[]): Partitions {
  return new Set(topics.flatMap(({ topicId, partitions }) => partitions.map((one) => keyOf(topicId, one))));
}

export function byTopicId(partitions: Partitions): PartitionsOfTopic[] {
  const byId = new Map<string, number[]>();
  for (const key of partitions) {
    const [topicId = '', partition] = key.split(':');
    const numbers = byId.get(topicId) ?? [];
    numbers.push(Number(partition));
    byId.set(topicId, numbers);
  }
  return Array.from(byId, ([topicId, numbers]) => ({ topicId, partitions: numbers.sort((a, b) => a - b) }));
}

/** Groups partitions by topic and adds the topic names. Topics that no longer exist are omitted. */
export function byTopicName(
  partitions: Partitions,
  topics: Topics,
): (PartitionsOfTopic & { readonly topicName: string })[] {
  const names = new Map(Array.from(topics.values(), ({ topicId, name }) => [topicId, name]));
  return byTopicId(partitions).flatMap((topic) => {
    const topicName = names.get(topic.topicId);
    return topicName === undefined ? [] : [{ ...topic, topicName }];
  });
}

/** Converts partitions that are listed by topic name into a `Partitions` set. Unknown topics are omitted. */
export function partitionsNamed(
  named: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
  topics: Topics,
): Partitions {
  return new Set(
    named.flatMap(({ topic, partitions }) => {
      const topicId = topics.get(topic)?.topicId;
      return topicId === undefined ? [] : partitions.map((partition) => keyOf(topicId, partition));
    }),
  );
}

export function areSame(one: ReadonlySet<string>, other: ReadonlySet<string>): boolean {
  return one.size === other.size && [...one].every((item) => other.has(item));
}
