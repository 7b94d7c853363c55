import { excerpt } from '../common/excerpt';
import { inParallel } from '../common/inParallel';
import { shortList } from '../common/partitionNames';
import type { Context } from '../config/Context';
import { BROKER_IDS_PATH, CLUSTER_ID_PATH, CONSUMERS_PATH } from '../zookeeper/paths';
import type { ZookeeperSession } from '../zookeeper/ZookeeperSession';
import type { Cluster } from './Cluster';
import { clusterIdAt, nullIfDenied } from './ZookeeperRegistry';

/** The maximum number of znodes on one level to search for a chroot. A shared ZooKeeper can have many. */
export const MAX_CHROOTS = 200;
const NO_CHROOTS = [CONSUMERS_PATH, '/brokers', '/zookeeper'];

/**
 * Warns if the brokers use a chroot that `zookeeper.connect` lacks. Call it if no broker is registered at the session's
 * path. Resolves with whether such a chroot is known, and never rejects.
 *
 * With `bootstrap.servers`, only a chroot that holds the brokers' cluster id counts, so that hosted brokers can be used
 * with a ZooKeeper of one's own. So there is no warning if the member may not read that id, or if the brokers have
 * written none, because they have always run on KRaft or are older than Kafka 0.10.1.
 */
export async function warnOfChroot(
  { config, logger }: Context,
  { id, setUpWarnings }: Cluster,
  session: ZookeeperSession,
): Promise<boolean> {
  if (!setUpWarnings.isDue('chroot')) return true;
  try {
    const text = await (config['bootstrap.servers'] === undefined
      ? noBrokersText(session)
      : secondGroupText(config, id, session));
    if (text !== null) setUpWarnings.warn('chroot', text);
    return text !== null;
  } catch (error) {
    logger.debug('it is unknown whether zookeeper.connect lacks a chroot', { error });
    return false;
  }
}

async function noBrokersText(session: ZookeeperSession): Promise<string | null> {
  const chroots = await findChroots(session, (path) => hasChildren(session, path + BROKER_IDS_PATH));
  if (chroots.length === 0) return null;
  return (
    `no broker is registered in ${BROKER_IDS_PATH}, but there are brokers below ${shortList(chroots.map((path) => excerpt(path)))}. ` +
    'If they are yours, add their chroot to zookeeper.connect. Otherwise start your brokers, or set bootstrap.servers if they use KRaft'
  );
}

async function secondGroupText(
  config: Context['config'],
  clusterId: string | null,
  session: ZookeeperSession,
): Promise<string | null> {
  if (clusterId === null || config['group.id'] === '') return null;
  const isOurs = async (path: string): Promise<boolean> =>
    (await clusterIdAt(session, path + CLUSTER_ID_PATH)) === clusterId;
  // Brokers that have moved to KRaft leave their cluster id behind.
  if (await isOurs('')) return null;
  const [chroot] = await findChroots(session, isOurs);
  if (chroot === undefined) return null;
  // Only the user knows which path has the right offsets, because one mistaken start leaves offsets at both.
  const advice =
    config['offsets.storage'] === 'zookeeper'
      ? 'Add the chroot, after copying any offsets that the group needs from the path without it'
      : 'Add the chroot';
  return (
    `zookeeper.connect lacks the brokers' chroot ${excerpt(chroot)}, so members with ` +
    'and without it form separate groups, and receive the same messages. ' +
    `${advice} (see "A forgotten chroot" in docs/troubleshooting.md)`
  );
}

/** Returns the matching paths such as `/kafka`, or if there are none, those such as `/prod/kafka`. */
async function findChroots(
  session: ZookeeperSession,
  matches: (path: string) => Promise<boolean>,
): Promise<string[]> {
  const below = async (parent: string): Promise<string[]> => {
    const names = (await session.children(parent || '/').catch(nullIfDenied)) ?? [];
    return names.map((name) => `${parent}/${name}`).filter((path) => !NO_CHROOTS.includes(path));
  };
  const top = (await below('')).slice(0, MAX_CHROOTS);
  const found = await filter(top, matches);
  if (found.length > 0) return found;
  // Another application's znode can have so many children that listing them would break the member's connection.
  const small = await filter(top, async (path) => (await childCount(session, path)) <= MAX_CHROOTS);
  const nested = (await inParallel(small, below)).sort((a, b) => a.length - b.length);
  return filter(nested.flat().slice(0, MAX_CHROOTS), matches);
}

async function filter(paths: string[], matches: (path: string) => Promise<boolean>): Promise<string[]> {
  const results = await inParallel(paths, matches);
  return paths.filter((_, index) => results[index]);
}

async function hasChildren(session: ZookeeperSession, path: string): Promise<boolean> {
  return (await childCount(session, path)) > 0;
}

async function childCount(session: ZookeeperSession, path: string): Promise<number> {
  const node = await session.exists(path).catch(nullIfDenied);
  return node === null ? 0 : node.childrenEver - node.childrenDeleted;
}
