import { FetchSessions } from '../../../../../lib/testing/kafka/cluster/FetchSessions';
import {
  FETCH_SESSION_ID_NOT_FOUND,
  INVALID_FETCH_SESSION_EPOCH,
  NONE,
  NOT_LEADER_OR_FOLLOWER,
} from '../../../../../lib/testing/kafka/protocol/errorCodes';
import { fetch } from '../../../../../lib/testing/kafka/requests/fetch';
import type { BrokerClient } from '../support/BrokerClient';
import { append } from '../support/fetching';
import { batchOf, fetchOf } from '../support/records';
import { TestBrokers, type TestBrokersOptions } from '../support/TestBrokers';

const VERSION = 7;

async function withTopic(options: TestBrokersOptions = {}): Promise<TestBrokers> {
  const brokers = await TestBrokers.start(options);
  brokers.kafka.createTopic('t', [[1]]);
  return brokers;
}

async function openSession(client: BrokerClient): Promise<number> {
  return (await client.request(fetch, VERSION, { ...fetchOf('t', 0), sessionEpoch: 0 })).sessionId;
}

function fetchAgain(client: BrokerClient, sessionId: number, sessionEpoch: number, maxWaitMs = 0) {
  return client.request(fetch, VERSION, { sessionId, sessionEpoch, maxWaitMs, minBytes: 1, topics: [] });
}

describe.each(['1.1', '3.9', '4'] as const)('a fetch session of Kafka %s', (generation) => {
  it('responds only for partitions with changes, and waits for them', async () => {
    await using brokers = await withTopic({ generation });
    const client = await brokers.client();
    const sessionId = await openSession(client);
    await expect(fetchAgain(client, sessionId, 1)).resolves.toMatchObject({ sessionId, responses: [] });
    const waiting = fetchAgain(client, sessionId, 2, 600_000);
    await openSession(await brokers.client());
    append(brokers, 't', batchOf(['a']));
    await expect(waiting).resolves.toMatchObject({ responses: [{ partitions: [{ highWatermark: 1 }] }] });
  });

  it('survives its connection, but not a restart', async () => {
    await using brokers = await withTopic({ generation });
    const sessionId = await openSession(await brokers.client());
    await expect(fetchAgain(await brokers.client(), sessionId, 1)).resolves.toMatchObject({
      errorCode: NONE,
    });
    await brokers.kafka.stopBroker(1);
    await brokers.kafka.startBroker(1);
    const client = await brokers.client();
    await expect(openSession(client)).resolves.not.toBe(sessionId);
    await expect(fetchAgain(client, sessionId, 2)).resolves.toMatchObject({
      errorCode: FETCH_SESSION_ID_NOT_FOUND,
    });
  });
});

describe('fetch sessions', () => {
  afterEach(() => jest.restoreAllMocks());

  it('are refused when all slots are taken', async () => {
    await using brokers = await withTopic({
      properties: { 'max.incremental.fetch.session.cache.slots': '1' },
    });
    const client = await brokers.client();
    await expect(openSession(client)).resolves.not.toBe(0);
    await expect(openSession(client)).resolves.toBe(0);
  });

  it('pass planned errors on to their partitions, or to the whole response', async () => {
    await using brokers = await withTopic();
    const client = await brokers.client();
    const sessionId = await openSession(client);
    brokers.kafka.failNext({ api: 'Fetch', errorCode: 'NOT_LEADER_OR_FOLLOWER', topic: 't' });
    brokers.kafka.failNext({ api: 'Fetch', errorCode: 'INVALID_FETCH_SESSION_EPOCH' });
    await expect(fetchAgain(client, sessionId, 1)).resolves.toMatchObject({
      sessionId,
      responses: [{ partitions: [{ errorCode: NOT_LEADER_OR_FOLLOWER }] }],
    });
    await expect(fetchAgain(client, sessionId, 2)).resolves.toMatchObject({
      errorCode: INVALID_FETCH_SESSION_EPOCH,
      responses: [],
    });
  });

  it('are evicted after two minutes: unused ones for any other, used ones for a larger one', () => {
    const now = jest.spyOn(Date, 'now').mockReturnValue(0);
    const sessions = new FetchSessions(1, () => 2);
    const wanted = {
      topic: 't',
      topicId: null,
      fetchOffset: 0,
      partitionMaxBytes: 1,
      currentLeaderEpoch: 0,
      lastFetchedEpoch: 0,
    };
    const outcome = { highWatermark: 0, logStartOffset: 0, hasRecords: false, isRefused: false };
    const open = (length: number): number =>
      sessions.open(
        false,
        new Map(Array.from({ length }, (_, partition) => [{ ...wanted, partition }, outcome])),
      );
    const [used, unused] = [open(1), open(1)];
    now.mockReturnValue(121_000);
    sessions.get(used)?.advance([], [], () => null);
    expect([open(1) > 0, sessions.get(unused)]).toEqual([true, undefined]);
    expect(open(1)).toBe(0);
    expect([open(2) > 0, sessions.get(used)]).toEqual([true, undefined]);
  });
});
