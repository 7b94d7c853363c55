/* Handles OffsetForLeaderEpoch, versions 0 to 4. Not implemented: quotas. */
import { OFFSET_FOR_LEADER_EPOCH } from '../../../kafka/protocol/offsetForLeaderEpoch';
import type { Api } from '../protocol/Api';
import { NONE } from '../protocol/errorCodes';
import { accessPartition } from './partitions';
import { requestHandler } from './RequestHandler';

export const offsetForLeaderEpoch = {
  ...OFFSET_FOR_LEADER_EPOCH,
  oldest: { '4': 2 },
  newest: { '0.8': null, '0.9': null, '0.10.2': null, '1.1': 0, '3.9': 4, '4': 4 },
} satisfies Api<unknown, never>;

export const offsetForLeaderEpochHandler = requestHandler(offsetForLeaderEpoch, {
  respond: ({ topics }, context) => ({
    topics: topics.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ partition, currentLeaderEpoch, leaderEpoch }) => {
        const access = accessPartition(topic, partition, context, { leaderEpoch: currentLeaderEpoch });
        const { errorCode } = access;
        return {
          partition,
          errorCode,
          ...(errorCode === NONE && access.partition?.log.endOfEpoch(leaderEpoch)),
        };
      }),
    })),
  }),

  fail: ({ topics }, errorCode) => ({
    topics: topics.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ partition }) => ({ partition, errorCode })),
    })),
  }),

  topicsOf: ({ topics }) => topics.map(({ topic }) => topic),
});
