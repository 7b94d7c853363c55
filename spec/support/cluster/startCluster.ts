import { RealCluster } from './RealCluster';
import { CLUSTER_KINDS, type ClusterKind } from './clusterKinds';
import { EmbeddedTestCluster } from './EmbeddedTestCluster';
import type { TestCluster, TestClusterOptions } from './TestCluster';

/**
 * The `zookeeperProperties` for specs about expired sessions: servers of both kinds accept session timeouts from one
 * second on. The default minimum of real servers is six seconds.
 */
export const SHORT_SESSIONS = { tickTime: '500', maxSessionTimeout: '40000' };

/** The kind in CLUSTERS: in this process (`embedded`, the default) or in a JVM (`real`). */
export function clusterKind(): ClusterKind {
  const name = process.env['CLUSTERS'] ?? 'embedded';
  const kind = CLUSTER_KINDS.find((one) => one === name);
  if (kind !== undefined) return kind;
  throw new Error(`Unknown value "${name}" of CLUSTERS. Valid values: ${CLUSTER_KINDS.join(', ')}`);
}

/** Starts a cluster of that kind. */
export function startCluster(options: TestClusterOptions): Promise<TestCluster> {
  return clusterKind() === 'real' ? RealCluster.start(options) : EmbeddedTestCluster.start(options);
}
