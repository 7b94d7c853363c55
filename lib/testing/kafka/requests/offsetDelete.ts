/*
 * Handles OffsetDelete, version 0. The API exists since Kafka 2.4. While a classic group is rebalancing, it counts as
 * subscribed to all topics, so no offsets can be deleted. Not implemented: authorization and quotas.
 */
import { OFFSET_DELETE } from '../../../kafka/protocol/offsetDelete';
import { mayRead } from '../groups/offsetExpiry';
import type { Api } from '../protocol/Api';
import {
  GROUP_ID_NOT_FOUND,
  GROUP_SUBSCRIBED_TO_TOPIC,
  NON_EMPTY_GROUP,
  NONE,
  UNKNOWN_TOPIC_OR_PARTITION,
} from '../protocol/errorCodes';
import { requestHandler } from './RequestHandler';

export const offsetDelete = {
  ...OFFSET_DELETE,
  newest: { '0.8': null, '0.9': null, '0.10.2': null, '1.1': null, '3.9': 0, '4': 0 },
} satisfies Api<unknown, never>;

export const offsetDeleteHandler = requestHandler(offsetDelete, {
  respond({ groupId, topics }, { brokerId, cluster, generation, groups }) {
    const refusal = groups.refusalOfMembers(groupId, brokerId);
    if (refusal !== null) return { errorCode: refusal };
    const group = groups.find(groupId);
    if (group === undefined) return { errorCode: GROUP_ID_NOT_FOUND };
    if (group.type !== 'consumer' && group.state !== 'Empty' && group.protocolType !== 'consumer')
      return { errorCode: NON_EMPTY_GROUP };
    const remove = (topic: string, partition: number): number => {
      if (cluster.topics.get(topic)?.partitions[partition] === undefined) return UNKNOWN_TOPIC_OR_PARTITION;
      if (mayRead(group, topic)) return GROUP_SUBSCRIBED_TO_TOPIC;
      groups.offsets.remove(groupId, topic, partition);
      return NONE;
    };
    const results = topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode: remove(name, partitionIndex),
      })),
    }));
    // If the group has no members and its last offset was just deleted, Kafka 3.9 deletes the group immediately. Kafka
    // 4 leaves the group until the next periodic check for expired offsets.
    if (generation === '3.9' && !groups.offsets.has(groupId)) groups.delete(groupId);
    return { errorCode: NONE, topics: results };
  },

  fail: (_request, errorCode) => ({ errorCode }),

  topicsOf: ({ topics }) => topics.map(({ name }) => name),
});
