import {
  FENCED_LEADER_EPOCH,
  NONE,
  UNKNOWN_LEADER_EPOCH,
} from '../../../../lib/testing/kafka/protocol/errorCodes';
import { metadata } from '../../../../lib/testing/kafka/requests/metadata';
import type { BrokerClient } from './support/BrokerClient';
import { append, fetchOne } from './support/fetching';
import { batchOf, fetchOf } from './support/records';
import { TestBrokers } from './support/TestBrokers';

/** Broker 1 leads topic t, which has one message. */
async function twoBrokers(generation: '3.9' | '4'): Promise<TestBrokers> {
  const brokers = await TestBrokers.start({ generation, brokers: 2 });
  brokers.kafka.createTopic('t', [[1, 2]]);
  append(brokers, 't', batchOf(['a']));
  return brokers;
}

async function viewOf(client: BrokerClient): Promise<object> {
  const { brokers, topics } = await client.request(metadata, 12, { topics: null });
  return {
    brokers: brokers.map(({ nodeId }) => nodeId),
    leaders: topics.flatMap(({ partitions }) => partitions.map((one) => [one.leaderId, one.leaderEpoch])),
  };
}

describe.each(['3.9', '4'] as const)('a broker of Kafka %s', (generation) => {
  it('that is isolated keeps its metadata and its log, while the others go on without it', async () => {
    await using brokers = await twoBrokers(generation);
    const [stale, other] = [await brokers.client(1), await brokers.client(2)];
    const waiting = fetchOne(stale, 11, fetchOf('t', 1, { currentLeaderEpoch: 0, maxWaitMs: 50 }));
    await viewOf(other);
    brokers.kafka.isolateBroker(1);
    append(brokers, 't', batchOf(['b']));
    await expect(waiting).resolves.toMatchObject({ errorCode: NONE, highWatermark: 1 });
    await expect(viewOf(stale)).resolves.toEqual({ brokers: [1, 2], leaders: [[1, 0]] });
    await expect(viewOf(other)).resolves.toEqual({ brokers: [2], leaders: [[2, 1]] });
    const inNewEpoch = fetchOf('t', 1, { currentLeaderEpoch: 1 });
    await expect(fetchOne(stale, 11, inNewEpoch)).resolves.toMatchObject({ errorCode: UNKNOWN_LEADER_EPOCH });
    await expect(fetchOne(other, 11, inNewEpoch)).resolves.toMatchObject({ highWatermark: 2 });
  });

  it('that is restored becomes a follower, and ends the requests that wait', async () => {
    await using brokers = await twoBrokers(generation);
    const [stale, other] = [await brokers.client(1), await brokers.client(2)];
    brokers.kafka.isolateBroker(1);
    const waiting = fetchOne(stale, 11, fetchOf('t', 1, { currentLeaderEpoch: 0, maxWaitMs: 600_000 }));
    await viewOf(other);
    brokers.kafka.restoreBroker(1);
    await expect(waiting).resolves.toMatchObject({ errorCode: FENCED_LEADER_EPOCH });
    await expect(viewOf(stale)).resolves.toEqual({ brokers: [1, 2], leaders: [[2, 1]] });
  });

  it.each([false, true])('with cleared metadata knows no topics (keepBrokers: %s)', async (keepBrokers) => {
    await using brokers = await twoBrokers(generation);
    const [empty, other] = [await brokers.client(1), await brokers.client(2)];
    const whole = await viewOf(other);
    brokers.kafka.clearMetadata(1, keepBrokers);
    await empty.request(metadata, 12, { topics: [{ name: 'new' }], allowAutoTopicCreation: true });
    await expect(viewOf(empty)).resolves.toEqual({ brokers: keepBrokers ? [1, 2] : [], leaders: [] });
    await expect(fetchOne(empty, 11, fetchOf('t', 0))).resolves.toMatchObject({ errorCode: 3 });
    await expect(viewOf(other)).resolves.toEqual(whole);
    brokers.kafka.restoreBroker(1);
    await expect(viewOf(empty)).resolves.toEqual(whole);
  });

  it('is up to date after a restart, and can be isolated only while it runs', async () => {
    await using brokers = await twoBrokers(generation);
    brokers.kafka.isolateBroker(1);
    await brokers.kafka.stopBroker(1);
    expect(() => brokers.kafka.isolateBroker(1)).toThrow('Broker 1 is not running');
    expect(() => brokers.kafka.clearMetadata(1, false)).toThrow('Broker 1 is not running');
    brokers.kafka.restoreBroker(1);
    await expect(viewOf(await brokers.client(2))).resolves.toMatchObject({ brokers: [2] });
    await brokers.kafka.startBroker(1);
    await expect(viewOf(await brokers.client(1))).resolves.toEqual({ brokers: [1, 2], leaders: [[2, 1]] });
  });
});
