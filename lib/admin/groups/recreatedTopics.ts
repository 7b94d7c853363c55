import { orNull } from '../../common/orError';
import { StoredTopicIds } from '../../offsets/StoredTopicIds';
import { topicIdsAt } from '../../offsets/topicIdsAt';
import { GroupPaths } from '../../zookeeper/paths';
import type { ClusterAccess } from '../cluster/ClusterAccess';
import type { Positions } from './positions';

/**
 * Returns the topics whose offsets in ZooKeeper were stored for another topic id than the brokers report. A member
 * would discard these offsets.
 */
export async function recreatedTopics(
  access: ClusterAccess,
  group: string,
  positions: readonly Positions[],
): Promise<string[]> {
  const zookeeper = orNull(access.zookeeper);
  if (zookeeper === null) return [];
  const ids = new StoredTopicIds(zookeeper.session, new GroupPaths(group), topicIdsAt(access.cluster));
  const topics = new Set(positions.flatMap(([{ topic, store }]) => (store === 'zookeeper' ? topic : [])));
  const found = await Promise.all(
    Array.from(topics, async (topic) => ((await zookeeper.run(() => ids.hasOtherId(topic))) ? topic : [])),
  );
  return found.flat();
}
