import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import type { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { Producer } from '../../support/produce/Producer';

export let cluster: RealCluster;
export let zookeeper: ZookeeperAdmin;
export let producer: Producer;

/** Runs a real Kafka 1.1.1 cluster for the tests of a file, and sets the variables above. */
export function useCluster(): void {
  beforeAll(async () => {
    cluster = await startCluster({ on: 'real', kafka: '1.1.1' });
    zookeeper = await cluster.zookeeper();
    producer = new Producer({ brokers: cluster.brokers });
  });

  afterAll(async () => {
    producer.close();
    await zookeeper.close();
    await cluster.stop();
  });
}
