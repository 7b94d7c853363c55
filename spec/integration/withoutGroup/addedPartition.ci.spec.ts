import type { ConnectorSettings } from '../../../lib';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { Reader } from '../support/Reader';

type Settings = Partial<ConnectorSettings>;

const MINUTE_MS = 60_000;
const IN_ZOOKEEPER: Settings = { 'offsets.storage': 'zookeeper' };
const IN_BOTH: Settings = { 'offsets.storage': 'kafka', 'dual.commit.enabled': true };
const IN_KAFKA: Settings = { 'offsets.storage': 'kafka', 'dual.commit.enabled': false };

function jobOn(cluster: EmbeddedCluster, settings: Settings): Reader {
  return new Reader('zookeeper.connect', {
    'zookeeper.connect': cluster.zookeeperConnect,
    'bootstrap.servers': cluster.bootstrapServers,
    'group.id': 'job',
    'auto.offset.reset': 'latest',
    ...settings,
  });
}

describe.each([
  ['ZooKeeper', IN_ZOOKEEPER, IN_ZOOKEEPER],
  ['ZooKeeper and then in both stores', IN_ZOOKEEPER, IN_BOTH],
  ['Kafka', IN_KAFKA, IN_KAFKA],
])('a job with auto.offset.reset=latest and offsets in %s', (_, firstRun, secondRun) => {
  it.each([
    ['reads a partition that began shortly before', MINUTE_MS, 'b'],
    ['does not replay a partition that began long before', 10 * MINUTE_MS, ''],
  ])('%s its last committed message', async (_name, ageMs, expected) => {
    await using cluster = await startCluster({ kafka: '3.9', topics: { orders: 1 } });
    await using first = jobOn(cluster, firstRun);
    // Selecting partition 0 makes sure that this run does not notice the added one.
    const streams = await first.streams('orders', 1, { partitions: [{ topic: 'orders', partition: 0 }] });
    await first.readToEnd(streams);
    cluster.addPartitions('orders', 2);
    cluster.produce('orders', [{ partition: 1, value: 'b', timestampMs: Date.now() - ageMs }]);
    cluster.produce('orders', [{ partition: 0, value: 'a' }]);
    expect(await first.readToEnd(streams)).toBe('a');
    await first.connector.shutdown();

    await using second = jobOn(cluster, secondRun);
    expect(await second.readToEnd(await second.streams('orders'))).toBe(expected);
  });
});
