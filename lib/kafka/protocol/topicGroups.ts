import { groupBy } from '../../common/groupBy';
import type { TopicPartition } from '../../common/types';
import { NO_UUID } from './encoding/types';

/** A partition's part of a response. */
export interface PartitionResponse extends TopicPartition {
  readonly errorCode: number;
}

export interface TopicGroup<F> {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: readonly F[];
}

/**
 * Groups partitions into the protocol's nested arrays. Topics keep the order of their first partition, and partitions keep
 * their order, because brokers fill a bounded response in that order (Fetch v3).
 */
export function byTopic<P extends { readonly topic: string; readonly topicId?: string | null }, F>(
  partitions: readonly P[],
  fieldsOf: (partition: P) => F,
): TopicGroup<F>[] {
  const groups: TopicGroup<F>[] = [];
  if (partitions.length === 0) return groups;
  groupBy(partitions, ({ topic }) => topic).forEach((group, name) =>
    groups.push({ name, topicId: group[0].topicId ?? NO_UUID, partitions: group.map(fieldsOf) }),
  );
  return groups;
}
