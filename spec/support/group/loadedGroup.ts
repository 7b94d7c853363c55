/** Groups with one topic under steady load, on brokers of any release. */
import { EmbeddedTestCluster } from '../cluster/EmbeddedTestCluster';
import { RealCluster } from '../cluster/RealCluster';
import { startRealBrokers, type Brokers } from '../cluster/startRealBrokers';
import type { GroupKind } from './Member';
import { TestGroup } from './TestGroup';

export type LoadedGroup = TestGroup<Brokers>;

const PARTITIONS = 6;
/** The shortest session that brokers allow by default. */
const SHORT_SESSION = { 'session.timeout.ms': 6_000, 'heartbeat.interval.ms': 500 };
/** Any release of Kafka will do. */
const ZOOKEEPER_RELEASE = '3.9.1';

/** A new coordinator group on a cluster that outlives it. */
export function coordinatorGroup(cluster: Brokers, partitions = PARTITIONS): Promise<LoadedGroup> {
  return TestGroup.on(cluster, {
    membership: 'coordinator',
    partitions,
    load: true,
    properties: SHORT_SESSION,
  });
}

/** A coordinator group with two embedded brokers of its own. */
export async function onEmbeddedBrokers(kafka: string): Promise<LoadedGroup> {
  return owning(await EmbeddedTestCluster.start({ kafka, brokers: 2 }), coordinatorGroup);
}

/** With two real brokers of its own. A ZooKeeper group has a separate ZooKeeper, which Kafka 4 does not use. */
export async function onRealBrokers(
  kafka: string,
  membership: GroupKind = 'coordinator',
): Promise<LoadedGroup> {
  const brokers = await startRealBrokers({ kafka, brokers: 2 });
  if (membership === 'coordinator') return owning(brokers, coordinatorGroup);
  return owning(brokers, async () =>
    owning(await RealCluster.start({ kafka: ZOOKEEPER_RELEASE, brokers: 0 }), ({ zookeeperConnect }) => {
      const properties = {
        'bootstrap.servers': brokers.brokers.map(({ host, port }) => `${host}:${port}`).join(),
      };
      return TestGroup.on(brokers, { partitions: PARTITIONS, load: true, zookeeperConnect, properties });
    }),
  );
}

/** The cluster stops with the group, or at once if the group cannot be created. */
async function owning<C extends Brokers>(
  cluster: C,
  create: (cluster: C) => Promise<LoadedGroup>,
): Promise<LoadedGroup> {
  try {
    return (await create(cluster)).defer(() => cluster.stop());
  } catch (error) {
    await cluster.stop();
    throw error;
  }
}
