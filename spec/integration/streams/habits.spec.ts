// What people write who come from kafkajs or kcat.
import { ZookeeperConsumerConnector, type KafkaStream } from '../../../lib';
import { silentLogger } from '../../../lib/common/logger';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';

const AT = { topic: 'orders', partition: 0 };

describe('code written as if for another Kafka client', () => {
  const warnings: string[] = [];
  let cluster: EmbeddedCluster;
  let connector: ZookeeperConsumerConnector;
  let stream: KafkaStream;

  const newConnector = (settings = {}): ZookeeperConsumerConnector =>
    new ZookeeperConsumerConnector(
      {
        'group.membership': 'none',
        'bootstrap.servers': cluster.bootstrapServers,
        'group.id': 'g',
        ...settings,
      },
      { logger: { ...silentLogger, warn: (text) => warnings.push(text) } },
    );

  beforeAll(async () => {
    cluster = await startCluster({ topics: { orders: 1 } });
    connector = newConnector();
    stream = (await connector.createMessageStreams({ orders: 1 })).get('orders')?.[0] as KafkaStream;
  });

  afterAll(async () => {
    await connector.shutdown();
    await cluster.stop();
  });

  const create = (options: unknown): Promise<unknown> =>
    newConnector().createMessageStreams({ orders: 1 }, options as never);

  it.each<[string, () => unknown, string]>([
    [
      'an option of run',
      () => stream.forEach(() => undefined, { partitionsConsumedConcurrently: 3 } as never),
      'concurrency',
    ],
    ['an option of subscribe', () => create({ fromBeginning: true }), 'auto.offset.reset'],
    [
      'a handler in an object',
      () => stream.forEach({ eachMessage: () => undefined } as never),
      'with eachMessage',
    ],
    ['offset in seek', () => connector.seek({ ...AT, offset: '3' } as never), 'only offset'],
    ['offset in a commit', () => connector.commitOffsets([{ ...AT, offset: '3' }] as never), 'only offset'],
    ['a start offset in partitions', () => create({ partitions: [{ ...AT, nextOffset: 7 }] }), 'call seek'],
    ['a short duration', () => newConnector({ 'auto.offset.reset': 'by_duration:10m' }), '"by_duration:10m"'],
  ])('gets a helpful error for %s', async (_, mistake, advice) => {
    await expect(Promise.resolve().then(mistake)).rejects.toThrow(advice);
  });

  it('ends up at the last of two concurrent seeks, even if the first is still looking up its offset', async () => {
    cluster.produce('orders', ['a', 'b', 'c']);
    await Promise.all([
      connector.seek({ ...AT, nextOffset: new Date(0) }),
      connector.seek({ ...AT, nextOffset: 2 }),
    ]);
    expect(connector.ownedPartitions()).toMatchObject([{ nextOffset: 2 }]);
  });

  it('gets one warning for metadata in commits', async () => {
    const counts: number[] = [];
    for (const metadata of [null, 'checkpoint', 'checkpoint']) {
      const offset = { ...AT, nextOffset: 0, metadata };
      await connector.commitOffsets([offset]);
      counts.push(warnings.filter((text) => text.includes('not their metadata')).length);
    }
    expect(counts).toEqual([0, 1, 1]);
  });
});
