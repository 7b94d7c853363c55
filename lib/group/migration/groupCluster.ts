import type { NamedCluster } from '../../cluster/ClusterIdentity';
import { MAX_CHROOTS } from '../../cluster/warnOfChroot';
import { clusterIdAt, nullIfDenied } from '../../cluster/ZookeeperRegistry';
import { inParallel } from '../../common/inParallel';
import { CLUSTER_ID_PATH, type GroupPaths } from '../../zookeeper/paths';
import type { ZookeeperSession } from '../../zookeeper/ZookeeperSession';
import type { MigrationNodes } from './MigrationNodes';

/** Finds out which Kafka cluster a group's znodes belong to. */

/**
 * Returns the id of the Kafka cluster that this ZooKeeper belongs to, or null if no id is stored. The id is read from
 * `/cluster/id`, or else from the group's migration znodes.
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
 * Looks for a chroot that the user may have left out of `zookeeper.connect`. Returns the first top-level znode below
 * which `clusterId` is stored. A znode with no cluster id below it also matches if this group's znode is there.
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
