import type { TopicPartition } from '../../common/types';
import { field, struct } from './encoding/struct';
import { int16, int32, string } from './encoding/types';
import { topicsWith } from './sharedLayouts';
import { byTopic, type PartitionResponse } from './topicGroups';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

export const OFFSET_DELETE = {
  key: 47,
  name: 'OffsetDelete',
  flexibleSince: Infinity,
  clientVersions: { min: 0, max: 0 },
  request: struct({ groupId: field(string), topics: field(topicsWith({ partitionIndex: field(int32) })) }),
  response: struct({
    errorCode: field(int16),
    throttleTimeMs: field(int32),
    topics: field(topicsWith({ partitionIndex: field(int32), errorCode: field(int16) })),
  }),
} satisfies Api;

/**
 * Deletes committed offsets of a group (Kafka 2.4 and later). Brokers refuse this for topics that a member subscribes
 * to.
 */
export function offsetDeleteRequest(
  group: string,
  partitions: readonly TopicPartition[],
): KafkaRequest<{ readonly errorCode: number; readonly partitions: readonly PartitionResponse[] }> {
  const topics = byTopic(partitions, ({ partition }) => ({ partitionIndex: partition }));
  return declaredRequest(OFFSET_DELETE, { groupId: group, topics }, (response) => ({
    errorCode: response.errorCode,
    partitions: response.topics.flatMap(({ name, partitions: results }) =>
      results.map(({ partitionIndex, errorCode }) => ({ topic: name, partition: partitionIndex, errorCode })),
    ),
  }));
}
