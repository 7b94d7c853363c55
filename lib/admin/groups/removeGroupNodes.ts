import { ConnectorError } from '../../common/errors';
import { inParallel } from '../../common/inParallel';
import { orThrow } from '../../common/orError';
import type { TopicPartition } from '../../common/types';
import { GroupPaths } from '../../zookeeper/paths';
import type { ZookeeperSession } from '../../zookeeper/ZookeeperSession';
import type { ClusterAccess } from '../cluster/ClusterAccess';
import type { GroupRecord } from './readGroups';
import type { ZookeeperGroup } from './zookeeperGroup';

/** Deletes all nodes of a group that has no live members in ZooKeeper. */
export async function removeGroupNodes(
  session: ZookeeperSession,
  group: string,
  { registrations }: ZookeeperGroup,
): Promise<void> {
  const { root, ids, migration } = new GroupPaths(group);
  await inParallel(registrations, ({ path }) => session.remove(path)); // all of them are stale
  // This fails if a member has registered in the meantime, before any offset is gone.
  await session.remove(ids);
  const folders = await childrenOf(session, [root]);
  await removeTrees(
    session,
    folders.filter((path) => path !== ids && path !== migration),
  );
  // Only this node explains what is left after an interruption.
  await removeTrees(session, [migration]);
  await session.remove(root);
}

/** Deletes these offsets, and the empty folders of their topics, for which a migration would need permissions. */
export async function removeOffsetNodes(
  session: ZookeeperSession,
  group: string,
  partitions: readonly TopicPartition[],
): Promise<void> {
  const paths = new GroupPaths(group);
  await inParallel(partitions, ({ topic, partition }) => session.remove(paths.offset(topic, partition)));
  await removeEmptyFolders(session, paths, new Set(partitions.map(({ topic }) => topic)));
}

/**
 * For topics whose last offsets were just deleted from Kafka. Members take the age of `owners/TOPIC` for that of the first
 * commit, so with `auto.offset.reset=largest` they would replay all messages since then.
 */
export async function removeTracesOfOffsets(
  { zookeeper, logger }: ClusterAccess,
  { group, zookeeper: nodes }: GroupRecord,
  topics: readonly string[],
): Promise<void> {
  const session = orThrow(zookeeper)?.session;
  if (session === undefined || nodes === null) return;
  try {
    await removeEmptyFolders(session, new GroupPaths(group), new Set(topics));
  } catch (error) {
    // The offsets themselves are gone, which needs no permission in ZooKeeper.
    if (!ConnectorError.is(error) || error.code !== 'NO_AUTH') throw error;
    logger.warn(
      `ZooKeeper still shows that the group has read the topics, so members may start at old messages. ${error.message}`,
    );
  }
}

async function removeEmptyFolders(
  session: ZookeeperSession,
  paths: GroupPaths,
  topics: ReadonlySet<string>,
): Promise<void> {
  const folders = [...topics].flatMap((topic) => [paths.offsetsOf(topic), paths.ownersOf(topic)]);
  await inParallel(folders, async (path) => {
    if ((await session.children(path))?.length === 0) await session.remove(path);
  });
}

/** Level by level, the deepest first. */
async function removeTrees(session: ZookeeperSession, paths: readonly string[]): Promise<void> {
  if (paths.length === 0) return;
  await removeTrees(session, await childrenOf(session, paths));
  await inParallel(paths, (path) => session.remove(path));
}

async function childrenOf(session: ZookeeperSession, paths: readonly string[]): Promise<string[]> {
  const lists = await inParallel(
    paths,
    async (path) => (await session.children(path))?.map((name) => `${path}/${name}`) ?? [],
  );
  return lists.flat();
}
