import { EmbeddedCluster } from '../../../lib/testing/EmbeddedCluster';
import { usesZookeeper } from '../../support/cluster/kafkaJars';
import type { Release } from './releases';
import { BROKERS, brokerPropertiesOf, type Side } from './Side';

/** The same chroot as in real clusters. */
const CHROOT = '/kafka';

export async function startEmbedded(release: Release): Promise<Side> {
  const cluster = await EmbeddedCluster.start({
    kafka: release.generation,
    brokers: BROKERS,
    chroot: CHROOT,
    brokerProperties: brokerPropertiesOf(release),
  });
  return {
    brokers: cluster.brokers,
    ...(usesZookeeper(release.kafka) && { zookeeperConnect: cluster.zookeeperConnect }),
    controls: cluster,
    stopBroker: (id) => cluster.stopBroker(id),
    startBroker: (id) => cluster.startBroker(id),
    stop: () => cluster.stop(),
  };
}
