import { setTimeout as delay } from 'node:timers/promises';

import { partitionOf } from '../../support/checker/deliveries';
import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { startCluster } from '../../support/cluster/startCluster';
import { cluster, useCluster } from '../../support/cluster/useCluster';
import { addressOf, membershipOf, SETTINGS, type Kind } from '../../support/group/everyKind';
import { FLAWLESS, TestGroup, type Cluster, type Flaws } from '../../support/group/TestGroup';
import { QUICK_HEARTBEATS } from '../support/coordinatorOptions';

/** Members join one after the other. Their listeners flush positions to a database, and seek to them. */
async function flawsWith(servers: Cluster, kinds: readonly [Kind, ...Kind[]]): Promise<Flaws> {
  await using group = await TestGroup.on(servers, {
    membership: membershipOf(kinds[0]),
    partitions: 6,
    load: true,
    properties: { ...addressOf(servers), 'auto.commit.enable': false },
  });
  const database = new Map<string, number>();
  const warnings: string[][] = [];
  for (const kind of kinds) {
    const unwritten = new Map<string, number>();
    const member = group.prepare({
      properties: SETTINGS[kind],
      handle: (message) => unwritten.set(partitionOf(message), message.offset + 1),
    });
    const { connector } = member;
    connector.setConsumerRebalanceListener({
      async beforeReleasingPartitions() {
        const flushed = [...unwritten];
        unwritten.clear();
        await Promise.all([delay(20), kind === 'consumer' && connector.commitOffsets()]);
        for (const [at, nextOffset] of flushed) database.set(at, nextOffset);
      },
      async beforeStartingFetchers(consumerId, all) {
        for (const [topic, owners] of all) {
          for (const [partition, { consumer }] of owners) {
            const nextOffset = database.get(`${topic}/${partition}`) ?? 0;
            if (consumer === consumerId) await connector.seek({ topic, partition, nextOffset });
          }
        }
      },
    });
    warnings.push(member.logged.warnings);
    await member.start();
    await group.settle();
  }
  expect(warnings.flat()).toEqual([]);
  return await group.flaws();
}

describe('members that keep their offsets in a database lose and repeat nothing', () => {
  useCluster({ kafka: '3.9.1', brokerProperties: { 'group.initial.rebalance.delay.ms': '0' } });

  it.each([
    ['cooperative', 'zookeeper', 'cooperative'],
    ['migrating', 'migrating', 'migrating'],
    ['coordinator', 'coordinator', 'coordinator'],
    ['cooperative-sticky', 'cooperative-sticky', 'cooperative-sticky'],
  ] as const)('%s, %s and %s', async (...kinds) => {
    expect(await flawsWith(cluster, kinds)).toEqual(FLAWLESS);
  });

  it.each(KAFKA_4)('with the consumer protocol on Kafka %s', async (kafka) => {
    await using servers = await startCluster({
      on: 'both',
      kraft: true,
      kafka,
      brokerProperties: QUICK_HEARTBEATS,
    });
    expect(await flawsWith(servers, ['consumer', 'consumer', 'consumer'])).toEqual(FLAWLESS);
  });
});
