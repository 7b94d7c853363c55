import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import {
  decoders,
  loadConsumerProperties,
  ZookeeperConsumerConnector,
  type ConnectorSettings,
} from '../../../lib';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';

const GROUP = 'billing: EU';

let cluster: EmbeddedCluster;
let folder: string;

beforeAll(async () => {
  cluster = await startCluster({ kafka: '1.1', topics: { orders: 3 } });
  folder = await mkdtemp(path.join(tmpdir(), 'java-consumer-'));
});

afterAll(async () => {
  await rm(folder, { recursive: true });
  await cluster.stop();
});

/** As a team writes it for the Java consumer, which has the same defaults for the rest. */
const consumerProperties = (): string => `
bootstrap.servers=${cluster.bootstrapServers}
group.id=${GROUP}
client.id=billing@eu-1
enable.auto.commit=true
auto.offset.reset=earliest
max.poll.interval.ms=2147483647
max.poll.records=100
max.partition.fetch.bytes=200000
fetch.max.bytes=100000
partition.assignment.strategy=org.apache.kafka.clients.consumer.RangeAssignor,\\
  org.apache.kafka.clients.consumer.CooperativeStickyAssignor
key.deserializer=org.apache.kafka.common.serialization.StringDeserializer
value.deserializer=org.apache.kafka.common.serialization.StringDeserializer
group.protocol=classic
`;

it("a member joins a coordinator group with a Java consumer's properties file, without a warning", async () => {
  const file = path.join(folder, 'consumer.properties');
  await writeFile(file, consumerProperties());
  const values = Array.from({ length: 30 }, (_, n) => `order ${n}`);
  cluster.produce('orders', values);

  const warnings: string[] = [];
  const connector = new ZookeeperConsumerConnector(
    { ...(await loadConsumerProperties(file)), 'group.membership': 'coordinator' },
    {
      logger: {
        debug: () => undefined,
        info: () => undefined,
        warn: (text) => warnings.push(text),
        error: (text) => warnings.push(text),
      },
    },
  );
  expect(warnings).toEqual([]);

  const streams = await connector.createMessageStreams({ orders: 1 }, { valueDecoder: decoders.utf8 });
  const received: (string | null)[] = [];
  for (const stream of streams.get('orders') ?? []) {
    for await (const { value } of stream) {
      received.push(value);
      if (received.length === values.length) break;
    }
  }
  await connector.shutdown();

  expect([...received].sort()).toEqual([...values].sort());
  expect(cluster.committedOffsets(GROUP).get('orders')?.size).toBe(3);
});

it('a coordinator group resumes at the offsets that a ZooKeeper group stored in Kafka', async () => {
  cluster.createTopic('payments', { partitions: 3 });
  cluster.produce('payments', ['1', '2', '3']);
  const group = { 'group.id': 'moving', 'auto.offset.reset': 'earliest' } as const;
  const zookeeper = { ...group, 'zookeeper.connect': cluster.zookeeperConnect };

  expect(await firstPayments(3, zookeeper)).toEqual(['1', '2', '3']);
  await firstPayments(0, { ...zookeeper, 'offsets.storage': 'kafka' });
  cluster.produce('payments', ['4']);
  const coordinator = {
    'group.membership': 'coordinator',
    'bootstrap.servers': cluster.bootstrapServers,
  } as const;
  expect(await firstPayments(1, { ...group, ...coordinator })).toEqual(['4']);
});

/** Joins, reads this many messages, commits and leaves. */
async function firstPayments(count: number, settings: ConnectorSettings): Promise<(string | null)[]> {
  const connector = new ZookeeperConsumerConnector(settings, { logger: null });
  const streams = await connector.createMessageStreams({ payments: 1 }, { valueDecoder: decoders.utf8 });
  const received: (string | null)[] = [];
  for (const stream of count === 0 ? [] : (streams.get('payments') ?? [])) {
    const ending = new AbortController();
    for await (const { value } of stream.messages({ signal: ending.signal })) {
      if (received.push(value) === count) ending.abort();
    }
  }
  await connector.commitOffsets();
  await connector.shutdown();
  return received.sort();
}
