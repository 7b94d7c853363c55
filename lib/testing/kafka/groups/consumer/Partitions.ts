import { groupBy } from '../../../../common/groupBy';
import type { TopicPartition } from '../../../../common/types';
import type { PartitionsOfTopic } from '../../../../kafka/protocol/consumerGroupHeartbeat';
import type { KafkaState } from '../../cluster/KafkaState';

/** Partitions as "topic id:number". A topic that is created again has other partitions. */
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
  const byId = groupBy(partitions, (key) => key.slice(0, key.indexOf(':')));
  return Array.from(byId, ([topicId, keys]) => ({
    topicId,
    partitions: keys.map((key) => Number(key.slice(topicId.length + 1))).sort((a, b) => a - b),
  }));
}

/** Leaves out topics that no longer exist. */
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

/** Leaves out topics that do not exist. */
export function partitionsNamed(named: readonly TopicPartition[], topics: Topics): Partitions {
  return new Set(
    named.flatMap(({ topic, partition }) => {
      const topicId = topics.get(topic)?.topicId;
      return topicId === undefined ? [] : [keyOf(topicId, partition)];
    }),
  );
}

export function areSame(one: ReadonlySet<string>, other: ReadonlySet<string>): boolean {
  return one.size === other.size && [...one].every((item) => other.has(item));
}
