/** For specs in which one cluster takes the place of another. */
import type { EmbeddedCluster } from '../../../lib/testing';
import type { ServerAddress } from '../../support/cluster/clusterFiles';
import type { FaultProxy } from '../../support/proxy/FaultProxy';

/** The cluster id that the brokers have written to ZooKeeper. */
export function clusterIdOf(cluster: EmbeddedCluster): string {
  return (JSON.parse(cluster.znodes('/cluster/id').get('/cluster/id') ?? '') as { id: string }).id;
}

/** Makes the proxy lead to another server, and closes its current connections. */
export function redirect(proxy: FaultProxy, { host, port }: ServerAddress): void {
  proxy.target = { host, port };
  proxy.cut();
}
