import type { NamedCluster } from '../../cluster/ClusterIdentity';
import { clusterIdAt, nullIfDenied } from '../../cluster/ZookeeperRegistry';
import { inParallel } from '../../common/inParallel';
import { CLUSTER_ID_PATH, type GroupPaths } from '../../zookeeper/paths';
import type { ZookeeperSession } from '../../zookeeper/ZookeeperSession';
import type { MigrationNodes } from './MigrationNodes';

/** Finds out which Kafka cluster a group's znodes belong to. */

/**
 * The maximum number of top-level znodes to check for a forgotten chroot. The result only improves an error message, so
 * the search stays short in a ZooKeeper that many applications share.
 */
const MAX_CHROOTS = 200;

/**
 * Returns the cluster id that the brokers have stored in this ZooKeeper, or else the one that the group's migration has
 * stored. Returns null if there is neither.
 */
export async function clusterOf(
  session: ZookeeperSession,
  group: GroupPaths | null,
  below = '',
): Promise<NamedCluster | null> {
  for (const path of group === null ? [CLUSTER_ID_PATH] : [CLUSTER_ID_PATH, group.migrationCluster]) {
    const id = await clusterIdAt(session, below + path);
    if (id !== null) return { id, path };
  }
  return null;
}

/**
 * Searches the top-level znodes for the chroot that `zookeeper.connect` probably should have. A match has our cluster
 * id, or has no cluster id but contains this group.
 */
export async function forgottenChroot(
  { session, paths }: MigrationNodes,
  clusterId: string | null,
): Promise<string | undefined> {
  const names = (await session.children('/').catch(nullIfDenied)) ?? [];
  const found = await inParallel(names.slice(0, MAX_CHROOTS), async (name) => {
    const chroot = `/${name}`;
    const named = await clusterOf(session, paths, chroot);
    if (named !== null) return named.id === clusterId ? chroot : [];
    return (await session.exists(chroot + paths.root).catch(nullIfDenied)) === null ? [] : chroot;
  });
  return found.flat()[0];
}
