import {
  FENCED_LEADER_EPOCH,
  NONE,
  UNKNOWN_LEADER_EPOCH,
} from '../../../../../lib/testing/kafka/protocol/errorCodes';
import { offsetForLeaderEpoch } from '../../../../../lib/testing/kafka/requests/offsetForLeaderEpoch';
import { append } from '../support/fetching';
import { batchOf } from '../support/records';
import { TestBrokers } from '../support/TestBrokers';

it.each([
  [1, { errorCode: NONE, leaderEpoch: 0, endOffset: 2 }],
  [0, { errorCode: FENCED_LEADER_EPOCH, leaderEpoch: -1, endOffset: -1 }],
  [2, { errorCode: UNKNOWN_LEADER_EPOCH, leaderEpoch: -1, endOffset: -1 }],
])(
  'OffsetForLeaderEpoch after an unclean election, from a client in epoch %d',
  async (currentLeaderEpoch, end) => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.createTopic('t', [[1]]);
    append(brokers, 't', batchOf(['a', 'b']));
    append(brokers, 't', batchOf(['lost']));
    brokers.kafka.electUncleanLeader('t', 0, 1, 2);
    append(brokers, 't', batchOf(['c', 'd']));
    const topics = [{ topic: 't', partitions: [{ partition: 0, currentLeaderEpoch, leaderEpoch: 0 }] }];
    const response = await (await brokers.client()).request(offsetForLeaderEpoch, 4, { topics });
    expect(response.topics).toEqual([{ topic: 't', partitions: [{ partition: 0, ...end }] }]);
  },
);
