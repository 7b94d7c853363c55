import { usesZookeeper } from '../../support/cluster/kafkaJars';
import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import type { BrokerProperties } from '../../support/cluster/TestCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { readJson } from './readJson';
import type { Release } from './releases';
import { BROKERS, brokerPropertiesOf, type Side } from './Side';

const MAX_STARTS = 12;

/** Settings for features that embedded brokers do not have. */
const REAL_PROPERTIES: BrokerProperties = {
  'replica.fetch.max.bytes': '20000',
  // It would move leaders at unpredictable times.
  'auto.leader.rebalance.enable': 'false',
};

/**
 * The messages have fixed timestamps that are years old, so time-based retention would delete them. Format 0 has no
 * timestamps, and uses the age of the file.
 */
function keepMessages({ format }: Release): BrokerProperties {
  return format === 0 ? {} : { 'log.retention.ms': '-1' };
}

/**
 * In a controlled shutdown, an old broker leaves the in-sync replicas while it still fetches. Its last fetch may add it
 * again, so the leader epoch would depend on timing.
 */
function stopAtOnce({ format }: Release): BrokerProperties {
  return format < 2 ? { 'controlled.shutdown.enable': 'false' } : {};
}

/**
 * Starts a real cluster with broker 1 as controller. The fastest broker becomes the controller, so this may take
 * several attempts.
 */
export async function startReal(release: Release): Promise<Side> {
  const brokerProperties = {
    ...brokerPropertiesOf(release),
    ...REAL_PROPERTIES,
    ...keepMessages(release),
    ...stopAtOnce(release),
  };
  if (!usesZookeeper(release.kafka)) {
    return startCluster({
      on: 'real',
      kraft: true,
      kafka: release.kafka,
      brokers: BROKERS,
      brokerProperties,
    });
  }
  for (let starts = 1; ; starts++) {
    const cluster = await startCluster({
      on: 'real',
      kafka: release.kafka,
      brokers: BROKERS,
      brokerProperties,
    });
    if ((await controllerOf(cluster)) === 1) return cluster;
    await cluster.stop();
    if (starts === MAX_STARTS) throw new Error(`broker 1 was not the controller in ${starts} starts`);
  }
}

async function controllerOf(cluster: RealCluster): Promise<number> {
  await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
  return Number((await readJson(zookeeper, '/controller'))['brokerid']);
}
