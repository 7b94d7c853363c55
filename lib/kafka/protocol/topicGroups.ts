import { groupBy } from '../../common/groupBy';
import type { TopicPartition } from '../../common/types';
import { NO_UUID } from './encoding/types';

/** The fields that a response has for each partition. */
export interface PartitionResponse extends TopicPartition {
  readonly errorCode: number;
}

export interface TopicGroup<F> {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: readonly F[];
}

/**
 * Groups partitions by topic, as requests require. The order is preserved: topics are ordered by their first partition
 * in the input. This matters because since Fetch v3, brokers fill a size-limited response in request order.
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
