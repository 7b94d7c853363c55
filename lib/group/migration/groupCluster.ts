import type { NamedCluster } from '../../cluster/ClusterIdentity';
import { clusterIdAt, nullIfDenied } from '../../cluster/ZookeeperRegistry';
import { inParallel } from '../../common/inParallel';
import { CLUSTER_ID_PATH, type GroupPaths } from '../../zookeeper/paths';
import type { ZookeeperSession } from '../../zookeeper/ZookeeperSession';
import type { MigrationNodes } from './MigrationNodes';

/* Which cluster the nodes of a group belong to. */

/** The search for a chroot is only a hint, so it stays short in a ZooKeeper that many applications share. */
const MAX_CHROOTS = 200;

/** The cluster that has used this ZooKeeper, or else the one that the migration has recorded. Null if neither tells. */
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

/** The node one level down that names this cluster, or that names none and holds a group of this name. */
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
