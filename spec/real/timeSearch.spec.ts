import { ZookeeperConsumerConnector, type ConnectorConfig } from '../../lib';
import { usesZookeeper } from '../support/cluster/kafkaJars';
import { startCluster } from '../support/cluster/startCluster';
import type { BasicCluster } from '../support/cluster/TestCluster';
import { range } from '../support/members/readOn';
import { BrokerConnection, type BrokerAddress } from '../support/produce/BrokerConnection';
import { ByteWriter } from '../support/produce/bytes';
import { Producer } from '../support/produce/Producer';
import { waitFor } from '../support/waitFor';
import { columnsOf, zkconsumer } from '../support/zkconsumer';

// Real brokers: embedded ones have no segments.

const LIMIT_MS = 90_000;
const HOUR_MS = 3_600_000;
const DELETE_RECORDS = 21;

/**
 * Each word is a segment of ten messages. Those with the same word have the same keys. `mixed` has five new messages
 * and then five old ones. `first` is the first new message that is left, or else the end.
 */
const LOGS = [
  { topic: 'first-emptied', segments: 'new new new', left: 20, first: 10 },
  { topic: 'middle-emptied', segments: 'old new new new', left: 30, first: 20 },
  { topic: 'emptied-and-old', segments: 'old old old', left: 20, first: 30 },
  { topic: 'deleted', segments: 'mixed new', deleteBefore: 5, left: 15, first: 10 },
  { topic: 'deleted-and-old', segments: 'mixed old', deleteBefore: 5, left: 15, first: 20 },
];

// 2.8.2 does not tell the largest timestamp.
describe.each(['2.8.2', '4.4.0'])('a search by time on Kafka %s', (kafka) => {
  let cluster: BasicCluster;
  let broker: BrokerAddress;
  let servers: string;

  beforeAll(async () => {
    const brokerProperties = {
      'log.cleaner.enable': 'true',
      'log.cleaner.backoff.ms': '5000',
      'log.cleaner.dedupe.buffer.size': '4000000',
    };
    cluster = await startCluster({ on: 'real', kraft: !usesZookeeper(kafka), kafka, brokerProperties });
    broker = cluster.brokers[0] as BrokerAddress;
    servers = `${broker.host}:${broker.port}`;
  });

  afterAll(() => cluster.stop());

  async function write({ topic, segments, deleteBefore }: (typeof LOGS)[number]): Promise<number> {
    const policy = deleteBefore === undefined ? 'compact' : 'delete';
    const config = {
      'cleanup.policy': policy,
      'segment.bytes': '1048576',
      'min.cleanable.dirty.ratio': '0.01',
    };
    await cluster.createTopic(topic, { config });
    await using producer = new Producer({ brokers: cluster.brokers, magic: 2 });
    for (const word of segments.split(' ')) {
      const messages = range(0, 10).map((n) => ({
        key: `${word}${n}`,
        value: 'x'.repeat(70_000),
        timestamp: Date.now() - (word === 'new' || (word === 'mixed' && n < 5) ? 0 : 2 * HOUR_MS),
      }));
      await producer.send(topic, 0, messages);
    }
    if (deleteBefore !== undefined) await deleteRecords(topic, deleteBefore);
    return await producer.offset(topic, 0);
  }

  async function deleteRecords(topic: string, offset: number): Promise<void> {
    const connection = new BrokerConnection(broker, { timeoutMs: LIMIT_MS });
    const body = new ByteWriter()
      .int32(1)
      .string(topic)
      .int32(1)
      .int32(0)
      .int64(offset)
      .int32(LIMIT_MS)
      .toBuffer();
    await connection
      .ask({ apiKey: DELETE_RECORDS, apiVersion: 0, body, read: () => null })
      .finally(() => connection.close());
  }

  async function read(
    topic: string,
    reset: NonNullable<ConnectorConfig['auto.offset.reset']>,
    seekTo?: Date,
  ): Promise<number[]> {
    await using connector = new ZookeeperConsumerConnector(
      { 'group.membership': 'none', 'bootstrap.servers': servers, 'auto.offset.reset': reset },
      { logger: null },
    );
    const streams = await connector.createMessageStreams({ [topic]: 1 });
    if (seekTo !== undefined) await connector.seek({ topic, partition: 0, nextOffset: seekTo });
    const offsets: number[] = [];
    await streams.get(topic)?.[0]?.forEach(({ offset }) => void offsets.push(offset), { until: 'end' });
    return offsets;
  }

  it.each(LOGS)('finds offset $first in the log $topic', async (log) => {
    const { topic, left, first } = log;
    const expected = range(first, await write(log));
    await waitFor(async () => (await read(topic, 'smallest')).length === left, {
      timeoutMs: LIMIT_MS,
      description: `${left} messages to be left`,
    });
    const since = new Date(Date.now() - HOUR_MS);

    expect(await read(topic, 'by_duration:PT1H')).toEqual(expected);
    expect(await read(topic, 'smallest', since)).toEqual(expected);
    expect(
      await zkconsumer(`consume -b ${servers} -t ${topic} -o s@${since.getTime()} -e -f %o,`),
    ).toMatchObject({
      code: 0,
      stdout: expected.map((offset) => `${offset},`).join(''),
    });
    const plan = await zkconsumer(
      `reset-offsets -b ${servers} --group g --topic ${topic} --by-duration 1h --offsets-storage kafka`,
    );
    expect(plan).toMatchObject({ code: 0 });
    expect(columnsOf(plan, 'NEW-OFFSET')).toEqual([String(first)]);
  });
});
