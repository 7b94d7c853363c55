import { orThrow } from '../../common/orError';
import { wrongArguments } from '../../common/wrongArguments';
import { KafkaGroup } from '../../group/migration/KafkaGroup';
import { MigrationNodes, type RecordedState } from '../../group/migration/MigrationNodes';
import type { ClusterAccess } from '../cluster/ClusterAccess';

/** Returns access to the group's migration znodes. Throws if ZooKeeper is not configured or not reachable. */
export function nodesOf({ zookeeper }: ClusterAccess, group: string): MigrationNodes {
  const session = orThrow(zookeeper)?.session;
  if (session !== undefined) return new MigrationNodes(session, group);
  throw wrongArguments(['zookeeper.connect (--zookeeper) is missing: a migration is recorded in ZooKeeper']);
}

/**
 * Keeps a migrating group from switching back to ZooKeeper while the caller commits the group's offsets to Kafka. To do
 * so, it takes the role of migration controller, which alone may advance the migration. The caller keeps the role until
 * its ZooKeeper session ends.
 *
 * Returns false if another process has the role, or if the migration state has changed since the caller read it.
 */
export async function holdState(nodes: MigrationNodes, { nodeVersion }: RecordedState): Promise<boolean> {
  return (await nodes.claimController()) && (await nodes.read())?.nodeVersion === nodeVersion;
}

/**
 * Runs `work` with a client for the group's coordinator, then closes the client. The client's first request makes the
 * brokers create `__consumer_offsets` if that topic does not exist yet.
 */
export async function withKafkaGroup<T>(
  { cluster, signal }: ClusterAccess,
  group: string,
  work: (kafka: KafkaGroup) => Promise<T>,
): Promise<T> {
  const kafka = new KafkaGroup(cluster, group, signal);
  try {
    return await work(kafka);
  } finally {
    kafka.close();
  }
}
