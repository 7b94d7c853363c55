import { orThrow } from '../../common/orError';
import { wrongArguments } from '../../common/wrongArguments';
import { KafkaGroup } from '../../group/migration/KafkaGroup';
import { MigrationNodes, type RecordedState } from '../../group/migration/MigrationNodes';
import type { ClusterAccess } from '../cluster/ClusterAccess';

/** For the calls that cannot do without ZooKeeper. */
export function nodesOf({ zookeeper }: ClusterAccess, group: string): MigrationNodes {
  const session = orThrow(zookeeper)?.session;
  if (session !== undefined) return new MigrationNodes(session, group);
  throw wrongArguments(['zookeeper.connect (--zookeeper) is missing: a migration is recorded in ZooKeeper']);
}

/**
 * Becomes the steward until the session ends, so that the group cannot go back while marks are written. Returns false if
 * there is another one, or the state is no longer this one.
 */
export async function holdState(nodes: MigrationNodes, { nodeVersion }: RecordedState): Promise<boolean> {
  return (await nodes.claimSteward()) && (await nodes.read())?.nodeVersion === nodeVersion;
}

/** Its first request makes the brokers create the offsets topic. */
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
