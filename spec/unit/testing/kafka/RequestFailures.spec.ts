import type { RequestFailure } from '../../../../lib/testing/kafka/RequestFailures';
import { fetch } from '../../../../lib/testing/kafka/requests/fetch';
import { findCoordinator } from '../../../../lib/testing/kafka/requests/findCoordinator';
import { joinGroup } from '../../../../lib/testing/kafka/requests/joinGroup';
import { metadata } from '../../../../lib/testing/kafka/requests/metadata';
import { offsetFetch } from '../../../../lib/testing/kafka/requests/offsetFetch';
import { produce } from '../../../../lib/testing/kafka/requests/produce';
import { keywords } from '../../../support/keywords';
import { batchOf, fetchOf, produceOf } from './support/records';
import { TestBrokers } from './support/TestBrokers';

describe('requests with a planned failure', () => {
  it('return the error for each partition, without any effect, the planned number of times', async () => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.createTopic('t', [[1], [1]]);
    brokers.kafka.failNext({ api: 'Produce', errorCode: 'NOT_ENOUGH_REPLICAS', times: 2 });
    const client = await brokers.client();
    const partitionData = [0, 1].map((index) => ({ index, records: batchOf(['a']) }));
    const request = { ...produceOf('t', null), topicData: [{ name: 't', partitionData }] };
    const codes: (number | undefined)[][] = [];
    for (let count = 0; count < 3; count++) {
      const response = await client.request(produce, 8, request);
      codes.push((response.responses[0]?.partitionResponses ?? []).map(({ errorCode }) => errorCode));
    }
    expect(codes).toEqual([
      [19, 19],
      [19, 19],
      [0, 0],
    ]);
    expect(brokers.kafka.topics.get('t')?.partitions.map(({ log }) => log.endOffset)).toEqual([1, 1]);
  });

  it('can be selected by broker and topic; others succeed meanwhile', async () => {
    await using brokers = await TestBrokers.start({ brokers: 2 });
    for (const topic of ['t', 'u']) brokers.kafka.createTopic(topic, [[1, 2]]);
    brokers.kafka.failNext({ api: 'Fetch', errorCode: 56, brokerId: 2, topic: 'u' });
    const [one, two] = [await brokers.client(1), await brokers.client(2)];
    const code = async (client: typeof one, topic: string): Promise<number | undefined> =>
      (await client.request(fetch, 11, fetchOf(topic, 0))).responses[0]?.partitions[0]?.errorCode;
    await expect(code(one, 'u')).resolves.toBe(0);
    await expect(code(two, 't')).resolves.toBe(0);
    await expect(code(two, 'u')).resolves.toBe(56);
    await expect(code(two, 'u')).resolves.toBe(0);
  });

  it('are found by topic name in versions that use topic ids', async () => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.createTopic('t', [[1]]);
    brokers.kafka.failNext({ api: 'Fetch', errorCode: 'KAFKA_STORAGE_ERROR', topic: 't' });
    const client = await brokers.client();
    const topicId = brokers.kafka.topics.get('t')?.topicId ?? '';
    const topics = fetchOf('', 0).topics.map((topic) => ({ ...topic, topicId }));
    const response = await client.request(fetch, 13, { ...fetchOf('', 0), topics });
    expect(response.responses).toMatchObject([{ topicId, partitions: [{ errorCode: 56 }] }]);
  });

  it('get a response immediately, even if they would wait', async () => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.createTopic('t', [[1]]);
    brokers.kafka.failNext({ api: 'Fetch', errorCode: 'UNKNOWN_SERVER_ERROR' });
    const client = await brokers.client();
    const response = await client.request(fetch, 11, fetchOf('t', 0, { maxWaitMs: 600_000 }));
    expect(response.responses[0]?.partitions).toMatchObject([{ errorCode: -1, highWatermark: -1 }]);
  });

  it('return the error for all existing topics if they ask for all', async () => {
    await using brokers = await TestBrokers.start();
    for (const topic of ['t', 'u']) brokers.kafka.createTopic(topic, [[1]]);
    brokers.kafka.failNext({ api: 'Metadata', errorCode: 'LEADER_NOT_AVAILABLE' });
    const client = await brokers.client();
    const response = await client.request(metadata, 8, { topics: null });
    expect(response.brokers).toHaveLength(1);
    expect(response.topics).toMatchObject([
      { errorCode: 5, name: 't', partitions: [] },
      { errorCode: 5, name: 'u', partitions: [] },
    ]);
  });

  it('end the connection if the response has no place for an error', async () => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.createTopic('t', [[1]]);
    brokers.kafka.failNext({ api: 'Produce', errorCode: 'NOT_LEADER_OR_FOLLOWER' });
    const client = await brokers.client();
    client.tell(produce, 8, produceOf('t', batchOf(['a']), { acks: 0 }));
    await client.closed();
    expect(brokers.kafka.topics.get('t')?.partitions[0]?.log.endOffset).toBe(0);
  });

  it('can be requests of groups', async () => {
    await using brokers = await TestBrokers.start();
    const client = await brokers.client();
    brokers.kafka.failNext({ api: 'FindCoordinator', errorCode: 'COORDINATOR_NOT_AVAILABLE' });
    const found = await client.request(findCoordinator, 4, { coordinatorKeys: ['g'] });
    expect(found.coordinators).toMatchObject([{ key: 'g', errorCode: 15, nodeId: -1, port: -1 }]);
    brokers.kafka.failNext({ api: 'JoinGroup', errorCode: 'GROUP_MAX_SIZE_REACHED' });
    const joined = await client.request(joinGroup, 5, {
      groupId: 'g',
      memberId: 'm',
      protocolType: 'consumer',
    });
    expect(joined).toMatchObject({ errorCode: 81, memberId: 'm', generationId: -1 });
    brokers.kafka.failNext({ api: 'OffsetFetch', errorCode: 'NOT_COORDINATOR', topic: 't' });
    const topics = [{ name: 't', partitionIndexes: [4] }];
    const fetched = await client.request(offsetFetch, 1, { groupId: 'g', topics });
    expect(fetched.topics).toMatchObject([
      { name: 't', partitions: [{ partitionIndex: 4, committedOffset: -1, errorCode: 16 }] },
    ]);
  });

  it('succeed after the failure is cancelled', async () => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.failNext({ api: 'Metadata', errorCode: 5, times: 9 });
    brokers.kafka.clearFailures();
    brokers.kafka.createTopic('t', [[1]]);
    const client = await brokers.client();
    const response = await client.request(metadata, 8, { topics: null });
    expect(response.topics).toMatchObject([{ errorCode: 0 }]);
  });

  it('report how many failures are left, each of which can be cancelled separately', async () => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.createTopic('t', [[1]]);
    const client = await brokers.client();
    const code = async (): Promise<number | undefined> =>
      (await client.request(metadata, 8, { topics: null })).topics[0]?.errorCode;
    const first = brokers.kafka.failNext({ api: 'Metadata', errorCode: 5, times: 2 });
    const second = brokers.kafka.failNext({ api: 'Metadata', errorCode: 3 });
    expect([first.timesLeft, second.timesLeft]).toEqual([2, 1]);
    await expect(code()).resolves.toBe(5);
    expect([first.timesLeft, second.timesLeft]).toEqual([1, 1]);
    first.cancel();
    await expect(code()).resolves.toBe(3);
    await expect(code()).resolves.toBe(0);
    expect([first.timesLeft, second.timesLeft]).toEqual([1, 0]);
  });

  it('succeed after the block of a `using` declaration', async () => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.createTopic('t', [[1]]);
    const client = await brokers.client();
    {
      using failure = brokers.kafka.failNext({ api: 'Metadata', errorCode: 5 });
      expect(failure.timesLeft).toBe(1);
    }
    const response = await client.request(metadata, 8, { topics: null });
    expect(response.topics).toMatchObject([{ errorCode: 0 }]);
  });

  it.each<[string, object | null | string, string]>([
    ['null', null, 'failure … an object … not null'],
    ['a string', 'Fetch', 'failure … an object'],
    ['a misspelled request', { api: 'Fetsch' }, 'api with Kafka 3.9 … "Fetsch" … "Fetch"'],
    ['an unknown request', { api: 'X' }, 'api with Kafka 3.9 must be "Produce", "Fetch", "ListOffsets", '],
    ['no request', {}, 'or "OffsetDelete" … not undefined'],
    ['no error', { errorCode: 0 }, '-1 or 1 to 136 … not 0'],
    ['NONE', { errorCode: 'NONE' }, '-1 or 1 to 136 … not "NONE"'],
    ['an unknown code', { errorCode: 137 }, '-1 or 1 to 136 … not 137'],
    ['half a code', { errorCode: 1.5 }, '-1 or 1 to 136 … not 1.5'],
    ['a code as a string', { errorCode: '5' }, '-1 or 1 to 136 … not "5"'],
    [
      'a misspelled error',
      { errorCode: 'NOT_LEADER_OR_FOLOWER' },
      'errorCode … -1 or 1 to 136 … not "NOT_LEADER_OR_FOLOWER" … "NOT_LEADER_OR_FOLLOWER"',
    ],
    ['an unknown name', { broker: 1 }, 'unknown … "broker" in failure … "brokerId"'],
    ['a broker as a string', { brokerId: '1' }, 'brokerId … at least 1 … not "1"'],
    ['a topic that is not a string', { topic: /t/ }, 'topic … string … not {}'],
    ['no times', { times: 0 }, 'times … at least 1 … not 0'],
    ['endless times', { times: Infinity }, 'times … at least 1 … not Infinity'],
  ])('are refused with the valid values: %s', async (_, given, message) => {
    await using brokers = await TestBrokers.start();
    const right = { api: 'Fetch', errorCode: 5 };
    const isPart = typeof given === 'object' && given !== null && Object.keys(given).length > 0;
    const failure = (isPart ? { ...right, ...given } : given) as RequestFailure;
    expect(() => brokers.kafka.failNext(failure)).toThrow(TypeError);
    expect(() => brokers.kafka.failNext(failure)).toThrow(/^failNextRequest: /);
    expect(() => brokers.kafka.failNext(failure)).toThrow(keywords(message));
  });

  it('must be known to the Kafka release', async () => {
    await using brokers = await TestBrokers.start({ generation: '0.8' });
    expect(() => brokers.kafka.failNext({ api: 'JoinGroup', errorCode: 5 })).toThrow(
      keywords(
        'api with Kafka 0.8 … "Produce", "Fetch", "ListOffsets", "Metadata", "OffsetCommit", "OffsetFetch" or "FindCoordinator" … not "JoinGroup"',
      ),
    );
  });

  it('must name an existing broker', async () => {
    await using brokers = await TestBrokers.start({ brokers: 2 });
    expect(() => brokers.kafka.failNext({ api: 'Fetch', errorCode: 5, brokerId: 3 })).toThrow(
      new RangeError('Unknown broker 3. Brokers: 1, 2'),
    );
  });
});
