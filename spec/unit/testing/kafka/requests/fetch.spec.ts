import { RACK_AWARE } from '../../../../../lib/testing/kafka/cluster/BrokerProperties';
import { fetch } from '../../../../../lib/testing/kafka/requests/fetch';
import type { BrokerClient } from '../support/BrokerClient';
import { append, fetchOne } from '../support/fetching';
import { batchOf, fetchOf, setOf } from '../support/records';
import { TestBrokers } from '../support/TestBrokers';

const VERSION = 11;
const LONG_MS = 600_000;

describe('Fetch', () => {
  it('reads from an offset to the end', async () => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.createTopic('t', [[1]]);
    append(brokers, 't', batchOf(['a', 'b']));
    append(brokers, 't', batchOf(['c']));
    const client = await brokers.client();
    const all = await fetchOne(client, VERSION, fetchOf('t', 0));
    expect(all).toMatchObject({
      errorCode: 0,
      highWatermark: 3,
      lastStableOffset: 3,
      logStartOffset: 0,
      abortedTransactions: null,
      preferredReadReplica: -1,
    });
    const last = await fetchOne(client, VERSION, fetchOf('t', 2));
    expect(last.records?.readBigInt64BE()).toBe(2n);
    expect(all.records?.subarray(batchOf(['a', 'b']).length)).toEqual(last.records);
    expect((await fetchOne(client, VERSION, fetchOf('t', 3))).records).toHaveLength(0);
  });

  it.each([
    ['1.1', 0, { lastStableOffset: -1, abortedTransactions: null }],
    ['1.1', 1, { lastStableOffset: 1, abortedTransactions: [] }],
    ['3.9', 0, { lastStableOffset: 1, abortedTransactions: null }],
    ['3.9', 1, { lastStableOffset: 1, abortedTransactions: [] }],
  ] as const)(
    'in Kafka %s with isolation level %d returns %j',
    async (generation, isolationLevel, expected) => {
      await using brokers = await TestBrokers.start({ generation });
      brokers.kafka.createTopic('t', [[1]]);
      append(brokers, 't', batchOf(['a']));
      const client = await brokers.client();
      const request = { ...fetchOf('t', 0), isolationLevel };
      await expect(fetchOne(client, 5, request)).resolves.toMatchObject(expected);
    },
  );

  it('returns the message format of its version', async () => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.createTopic('t', [[1]]);
    append(brokers, 't', batchOf(['a']));
    const client = await brokers.client();
    const formats: (number | undefined)[] = [];
    for (const version of [0, 2, 4]) {
      formats.push((await fetchOne(client, version, fetchOf('t', 0))).records?.readInt8(16));
    }
    expect(formats).toEqual([0, 1, 2]);
  });

  it.each([
    ['-1', -1],
    ['2', 2],
  ])('refuses the offset %s of a log from 0 to 1', async (_, offset) => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.createTopic('t', [[1]]);
    append(brokers, 't', batchOf(['a']));
    const client = await brokers.client();
    await expect(
      fetchOne(client, VERSION, fetchOf('t', offset, { maxWaitMs: LONG_MS })),
    ).resolves.toMatchObject({
      errorCode: 1,
      highWatermark: -1,
      records: Buffer.alloc(0),
    });
  });

  it('has a limit for each partition, and up to version 2 cuts records that exceed it', async () => {
    await using brokers = await TestBrokers.start({ generation: '0.8' });
    brokers.kafka.createTopic('t', [[1]]);
    append(brokers, 't', setOf(['a'.repeat(100)], 0));
    const client = await brokers.client();
    const { records } = await fetchOne(client, 0, fetchOf('t', 0, { partitionMaxBytes: 50 }));
    expect(records).toHaveLength(50);
  });

  it('has a limit for all partitions from version 3 on, but returns the first batch completely', async () => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.createTopic('t', [[1], [1], [1]]);
    const batch = batchOf(['a'.repeat(100)]);
    for (const partition of [0, 1, 2]) append(brokers, 't', batch, partition);
    const client = await brokers.client();
    const sizes = async (maxBytes: number, partitionMaxBytes: number): Promise<(number | undefined)[]> => {
      const partitions = [2, 0, 1].map((partition) => ({ partition, fetchOffset: 0, partitionMaxBytes }));
      const request = { ...fetchOf('t', 0, { maxBytes }), topics: [{ topic: 't', partitions }] };
      const response = await client.request(fetch, 3, request);
      return (response.responses[0]?.partitions ?? []).map(({ records }) => records?.length);
    };
    const whole = batch.length;
    await expect(sizes(1, 1)).resolves.toEqual([expect.any(Number), 0, 0]);
    await expect(sizes(1_000_000, 1)).resolves.toEqual([expect.any(Number), 0, 0]);
    const [first, ...others] = await sizes(1_000_000, whole);
    expect(first).toBeGreaterThan(100);
    expect(others).toEqual([first, first]);
    expect((await sizes(1, 1))[0]).toBe(first);
  });

  it('returns no more than fetch.max.bytes in Kafka 3.9', async () => {
    await using brokers = await TestBrokers.start({ properties: { 'fetch.max.bytes': '100' } });
    brokers.kafka.createTopic('t', [[1], [1]]);
    for (const partition of [0, 1]) append(brokers, 't', batchOf(['a'.repeat(100)]), partition);
    const client = await brokers.client();
    const topics = [0, 1].map((partition) => fetchOf('t', 0, { partition }).topics).flat();
    const response = await client.request(fetch, VERSION, { ...fetchOf('t', 0), topics });
    const records = response.responses.flatMap(({ partitions }) =>
      partitions.map((one) => one.records?.length),
    );
    expect(records).toEqual([batchOf(['a'.repeat(100)]).length, 0]);
  });

  it('finds topics by id from version 13 on', async () => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.createTopic('t', [[1]]);
    append(brokers, 't', batchOf(['a']));
    const client = await brokers.client();
    const known = brokers.kafka.topics.get('t')?.topicId ?? '';
    const unknown = Buffer.alloc(16, 1).toString('base64url');
    const topics = [unknown, known].map((topicId) => ({ ...fetchOf('', 0).topics[0], topicId }));
    const response = await client.request(fetch, 16, { ...fetchOf('', 0), topics });
    expect(response.responses).toMatchObject([
      { topicId: known, partitions: [{ errorCode: 0, highWatermark: 1 }] },
      { topicId: unknown, partitions: [{ errorCode: 100, highWatermark: -1 }] },
    ]);
  });

  it.each([
    ['0.9', 1, [3, 6, 3]],
    ['1.1', 4, [3, 6, 3]],
    ['3.9', 10, [6, 6, 3]],
    ['3.9', 11, [6, 0, 3]],
  ] as const)(
    'in Kafka %s, version %d, returns for partitions of other brokers %j',
    async (generation, version, codes) => {
      await using brokers = await TestBrokers.start({ generation, brokers: 2 });
      brokers.kafka.createTopic('t', [[2], [2, 1]]);
      const client = await brokers.client();
      const responded: number[] = [];
      for (const partition of [0, 1, 2]) {
        responded.push((await fetchOne(client, version, fetchOf('t', 0, { partition }))).errorCode);
      }
      expect(responded).toEqual(codes);
    },
  );

  it('checks the leader epoch of a client, and names the leader from version 16 on', async () => {
    await using brokers = await TestBrokers.start({ brokers: 2 });
    brokers.kafka.createTopic('t', [[1, 2]]);
    brokers.kafka.moveLeader('t', 0, 2);
    brokers.kafka.moveLeader('t', 0, 1);
    const topicId = brokers.kafka.topics.get('t')?.topicId ?? '';
    const client = await brokers.client();
    const withEpoch = async (currentLeaderEpoch: number) => {
      const [topic] = fetchOf('t', 0).topics;
      const partitions = (topic?.partitions ?? []).map((one) => ({ ...one, currentLeaderEpoch }));
      return client.request(fetch, 16, { ...fetchOf('t', 0), topics: [{ topicId, partitions }] });
    };
    const codes: (number | undefined)[] = [];
    for (const epoch of [1, 2, 3])
      codes.push((await withEpoch(epoch)).responses[0]?.partitions[0]?.errorCode);
    expect(codes).toEqual([74, 0, 75]);
    const old = await withEpoch(1);
    expect(old.responses[0]?.partitions[0]?.currentLeader).toEqual({ leaderId: 1, leaderEpoch: 2 });
    expect(old.nodeEndpoints.map(({ nodeId }) => nodeId)).toEqual([1]);
  });

  it('from version 11 on, sends a client to the replica in its rack, without waiting for messages', async () => {
    const properties = { 'broker.rack': 'a', 'replica.selector.class': RACK_AWARE };
    await using brokers = await TestBrokers.start({ brokers: 2, properties });
    brokers.properties = { ...properties, 'broker.rack': 'b' };
    await brokers.kafka.stopBroker(2);
    await brokers.kafka.startBroker(2);
    brokers.kafka.createTopic('t', [[1, 2]]);
    append(brokers, 't', batchOf(['a']));
    const [leader, follower] = [await brokers.client(1), await brokers.client(2)];
    const call = async (client: BrokerClient, rackId: string, fetchOffset = 0, version = VERSION) => {
      const maxWaitMs = fetchOffset === 1 ? LONG_MS : 0;
      const found = await fetchOne(client, version, fetchOf('t', fetchOffset, { maxWaitMs, rackId }));
      return [found.errorCode, found.preferredReadReplica, found.highWatermark, found.records?.length !== 0];
    };
    expect(await call(leader, 'b')).toEqual([0, 2, 1, false]);
    expect(await call(leader, 'b', 1)).toEqual([0, 2, 1, false]);
    const served = [0, -1, 1, true];
    expect(await call(follower, 'b')).toEqual(served);
    for (const rackId of ['a', 'c', '']) expect(await call(leader, rackId)).toEqual(served);
    expect(await call(leader, 'b', 0, 10)).toEqual(served);
    expect(await call(leader, 'b', 2)).toEqual([1, -1, -1, false]);
  });
});
