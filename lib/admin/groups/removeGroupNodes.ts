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
  // The group has no live members, so all these registrations are stale.
  await inParallel(registrations, ({ path }) => session.remove(path));
  // Remove the `ids` znode before the rest. If a member has just registered under it, the removal fails, and no offset
  // is deleted.
  await session.remove(ids);
  const folders = await childrenOf(session, [root]);
  await removeTrees(
    session,
    folders.filter((path) => path !== ids && path !== migration),
  );
  // Remove the migration znode last. If the deletion is interrupted, later commands need the migration state to
  // interpret the znodes that remain.
  await removeTrees(session, [migration]);
  await session.remove(root);
}

/**
 * Deletes the offset znodes of these partitions. It then deletes the group's `offsets/TOPIC` and `owners/TOPIC` znodes
 * if they are empty. Otherwise, a later migration would treat those topics as in use, and would need permissions for
 * them.
 */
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
 * Deletes the group's `owners/TOPIC` and `offsets/TOPIC` znodes if they are empty. Call it after deleting a topic's
 * last offsets from Kafka.
 *
 * A leftover `owners/TOPIC` znode would mislead members that start later. If it was created a month ago, they would
 * conclude that the group has been reading the topic for a month. They would replay that month's messages, even with
 * `auto.offset.reset=largest`.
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
    // Missing permission in ZooKeeper only causes a warning, because the offsets in Kafka are already deleted.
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

/** Deletes these znodes and all their descendants, one level at a time, starting with the deepest. */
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
