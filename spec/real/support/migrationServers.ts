import { usesZookeeper } from '../../support/cluster/kafkaJars';
import { startCluster } from '../../support/cluster/startCluster';
import { SHORT_SESSIONS, type BasicCluster, type TestCluster } from '../../support/cluster/TestCluster';

export interface Servers {
  readonly kind: 'embedded' | 'real';
  readonly kafka: string;
}

/** Those that all clients of a migration can use. */
export const SERVERS: readonly Servers[] = [
  { kind: 'embedded', kafka: '3.9.1' },
  { kind: 'real', kafka: '1.1.1' },
  { kind: 'real', kafka: '3.9.1' },
];

/** With a separate ZooKeeper, which the brokers do not use. */
export const KRAFT: Servers = { kind: 'real', kafka: '4.4.0' };

/** The servers of the current tests. `useServers` sets them. */
export let cluster: Omit<BasicCluster, 'stop'> & Pick<TestCluster, 'zookeeperConnect' | 'zookeeperServers'>;

/** Starts ZooKeeper and a broker before all tests of the describe block, and stops them afterwards. */
export function useServers({ kind, kafka }: Servers): void {
  const started: BasicCluster[] = [];
  beforeAll(async () => {
    const zookeeper = await (kind === 'embedded'
      ? startCluster({ on: 'embedded', kafka, zookeeperProperties: SHORT_SESSIONS })
      : startCluster({ on: 'real', ...(usesZookeeper(kafka) ? { kafka } : { kafka: '3.9.1', brokers: 0 }) }));
    started.push((cluster = zookeeper));
    if (usesZookeeper(kafka)) return;
    const kraft = await startCluster({ on: 'real', kraft: true, kafka });
    started.push(kraft);
    cluster = {
      kafka,
      brokers: kraft.brokers,
      createTopic: (topic, options) => kraft.createTopic(topic, options),
      addPartitions: (topic, total) => kraft.addPartitions(topic, total),
      zookeeperConnect: zookeeper.zookeeperConnect,
      zookeeperServers: zookeeper.zookeeperServers,
    };
  });
  afterAll(() => Promise.all(started.map((one) => one.stop())));
}
