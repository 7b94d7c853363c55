import { setTimeout as sleep } from 'node:timers/promises';

import { ZookeeperConsumerConnector, type KafkaStream, type Message } from '../../lib';
import { keyOf } from '../../lib/common/partitionNames';
import { startCluster } from '../support/cluster/startCluster';
import { addressOf } from '../support/group/everyKind';
import { Producer } from '../support/produce/Producer';
import { JOIN_LIMIT_MS, waitFor, withDeadline } from '../support/waitFor';

const PARTITIONS = 4;
/** For each partition. It outlasts the restarts. */
const BACKLOG = 20_000;
const PRODUCER_BATCH = 1_000;
const KEYS = 997;
/** How many messages the group processes between two rebalances. */
const STEP = 300;

it.each([
  { kafka: '3.9.1', kraft: false },
  { kafka: '4.4.0', kraft: true },
])(
  "five rolling restarts on Kafka $kafka repeat nothing with order: 'key', if 5% of the messages fail once",
  async ({ kafka, kraft }) => {
    await using cluster = await startCluster({ on: 'real', kafka, kraft });
    await cluster.createTopic('orders', { partitions: PARTITIONS });
    await using producer = new Producer({ brokers: cluster.brokers, magic: 2 });
    for (let partition = 0; partition < PARTITIONS; partition += 1)
      for (let sent = 0; sent < BACKLOG; sent += PRODUCER_BATCH) {
        const messages = Array.from({ length: PRODUCER_BATCH }, (_, n) => ({
          key: String((sent + n) % KEYS),
          value: 'v',
        }));
        await producer.send('orders', partition, messages);
      }

    const nameOf = (message: Message): string => `${keyOf(message)}@${message.offset}`;
    const [done, failed, repeated] = [new Set<string>(), new Set<string>(), [] as string[]];
    let isRestarting = true;
    async function work(message: Message): Promise<void> {
      const name = nameOf(message);
      if (isRestarting) await sleep(10);
      if (isRestarting && message.offset % 20 === 7 && !failed.has(name)) {
        failed.add(name);
        throw new Error('no database');
      }
      if (done.has(name)) repeated.push(name);
      done.add(name);
    }

    const group =
      'zookeeperConnect' in cluster
        ? { 'zookeeper.connect': String(cluster.zookeeperConnect) }
        : ({ ...addressOf(cluster), 'group.membership': 'coordinator' } as const);
    const members: { connector: ZookeeperConsumerConnector; loop?: Promise<void> }[] = [];
    async function join(): Promise<void> {
      const connector = new ZookeeperConsumerConnector({ ...group, 'group.id': 'g' }, { logger: null });
      const member: (typeof members)[number] = { connector };
      members.push(member);
      const streams = await withDeadline(
        connector.createMessageStreams({ orders: 1 }),
        JOIN_LIMIT_MS,
        'the join',
      );
      const [stream] = streams.get('orders') as [KafkaStream];
      member.loop = stream.forEach(work, {
        concurrency: 10,
        order: 'key',
        retries: 3,
      });
    }
    async function leave(): Promise<void> {
      const oldest = members.shift();
      await oldest?.connector.shutdown();
      await oldest?.loop;
    }
    const untilDone = (count: number) =>
      waitFor(() => done.size >= count, { description: `${count} messages`, timeoutMs: 120_000 });

    try {
      for (let started = 0; started < 2; started += 1) await join();
      for (let replaced = 0; replaced < 5 * 2; replaced += 1)
        for (const change of [join, leave]) {
          await untilDone(done.size + STEP);
          await change();
        }
      expect(done.size).toBeLessThan((PARTITIONS * BACKLOG) / 2);
      isRestarting = false;
      await untilDone(PARTITIONS * BACKLOG);
    } finally {
      while (members.length > 0) await leave();
    }
    expect(failed.size).toBeGreaterThan(STEP);
    expect(repeated.length).toBe(0);
  },
);
