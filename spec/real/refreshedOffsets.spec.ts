// Brokers delete an offset that nobody commits again, and an application with manual commits has no reason to.
import { setTimeout as sleep } from 'node:timers/promises';

import { Kafka, logLevel, Partitioners } from 'kafkajs';

import type { ConnectorConfig } from '../../lib';
import { startCluster } from '../support/cluster/startCluster';
import { STORES } from '../support/group/MigratingGroup';
import { TestGroup, type Cluster, type TestGroupOptions } from '../support/group/TestGroup';
import { GroupOffsets } from '../support/GroupOffsets';
import { produceValues } from '../support/produceValues';
import { BUSY_MS } from '../support/waitFor';
import { SHORT_RETENTION } from './support/offsetExpiry';

const MANUAL: Partial<ConnectorConfig> = {
  'auto.commit.enable': false,
  'offsets.channel.socket.timeout.ms': 30_000,
};

const REFRESHED = { partition: 0, offset: '1', metadata: 'theirs' };

/**
 * Another client commits both partitions. When the member leaves, the second one is part of an open transaction.
 * Returns what is stored for the first one in the end.
 */
async function play(cluster: Cluster, { properties, ...options }: TestGroupOptions): Promise<unknown> {
  await using group = await TestGroup.on(cluster, {
    partitions: 2,
    ...options,
    properties: { ...MANUAL, ...properties },
  });
  const { topic, name: groupId, partitions } = group;
  for (const partition of partitions) await produceValues(cluster, topic, ['a', 'b'], partition);
  const kafka = new Kafka({
    brokers: [group.bootstrapServers],
    logLevel: logLevel.NOTHING,
    connectionTimeout: BUSY_MS,
    retry: { retries: 10 },
  });
  const admin = kafka.admin();
  const producer = kafka.producer({
    transactionalId: groupId,
    transactionTimeout: 600_000,
    createPartitioner: Partitioners.DefaultPartitioner,
  });
  group.defer(() => Promise.all([admin.disconnect(), producer.disconnect()]));
  await Promise.all([admin.connect(), producer.connect()]);
  const send = async (offset: string, to: readonly number[]): ReturnType<typeof producer.transaction> => {
    const transaction = await producer.transaction();
    const topics = [
      { topic, partitions: to.map((partition) => ({ partition, offset, metadata: 'theirs' })) },
    ];
    // kafkajs does not repeat this while a new broker's coordinator is starting.
    await group.until('the coordinator', () =>
      transaction.sendOffsets({ consumerGroupId: groupId, topics }).then(() => true),
    );
    return transaction;
  };

  const member = await group.join();
  await member.untilReceived(4);
  await (await send('1', partitions)).commit();
  await sleep(65_000); // longer than the retention
  const open = await send('2', [1]);
  await group.leave(member);
  await open.commit();
  // The brokers look for expired offsets every second.
  await sleep(4_000);
  const offsets = new GroupOffsets(cluster.brokers, groupId);
  await group.until('the offset of the transaction', async () => (await offsets.stored(topic, 1)) === 2);
  const [stored] = await admin.fetchOffsets({ groupId, topics: [topic] });
  return stored?.partitions.find(({ partition }) => partition === 0);
}

describe('quiet partitions keep the offsets of a transactional producer for longer than the retention', () => {
  it('in a running ZooKeeper group', async () => {
    await using cluster = await startCluster({
      on: 'real',
      kafka: '3.9.1',
      brokerProperties: SHORT_RETENTION,
    });
    const properties = {
      ...STORES.kafka,
      'auto.commit.interval.ms': 5_000,
      'zookeeper.session.timeout.ms': 30_000,
    };
    expect(await play(cluster, { properties })).toEqual(REFRESHED);
  });

  it("when the last member with Kafka 4's protocol leaves", async () => {
    await using cluster = await startCluster({
      on: 'real',
      kraft: true,
      kafka: '4.4.0',
      brokerProperties: SHORT_RETENTION,
    });
    expect(
      await play(cluster, { membership: 'coordinator', properties: { 'group.protocol': 'consumer' } }),
    ).toEqual(REFRESHED);
  });
});
