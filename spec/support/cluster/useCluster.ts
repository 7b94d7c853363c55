import { Producer } from '../produce/Producer';
import { startCluster, type Started, type TapOptions } from './startCluster';
import type { TestCluster, TestClusterOptions } from './TestCluster';
import type { ZookeeperAdmin } from './ZookeeperAdmin';

/** The cluster of the current tests, with a producer and a ZooKeeper client. `useCluster` sets them. */
export let cluster: Started<TestCluster>;
export let producer: Producer;
export let zookeeper: ZookeeperAdmin;

/**
 * Starts a cluster before the tests of the file or describe block, and stops it after them. The cluster is embedded by
 * default, and real if the environment variable CLUSTERS is `real`.
 */
export function useCluster(options: TestClusterOptions & TapOptions): void {
  let hasStarted = false;

  beforeAll(async () => {
    cluster = await startCluster({ on: 'both', ...options });
    hasStarted = true;
    producer = new Producer({ brokers: cluster.brokers });
    zookeeper = await cluster.zookeeper();
  });

  afterAll(async () => {
    // Jest runs this hook even if the cluster failed to start. The cleanup would then throw a TypeError, which would
    // distract from the real failure.
    if (!hasStarted) return;
    producer.close();
    await zookeeper.close();
    await cluster.stop();
  });
}
