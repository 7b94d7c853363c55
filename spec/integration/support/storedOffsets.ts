import type { EmbeddedCluster } from '../../../lib/testing';

/** What a group has committed to Kafka for partition 0 of a topic. */
export function committedTo(
  cluster: EmbeddedCluster,
  group: string,
  topic = 't',
): { readonly offset: number; readonly leaderEpoch: number } | undefined {
  return cluster.committedOffsets(group).get(topic)?.get(0);
}

/** What a group has stored in ZooKeeper for partition 0 of a topic. */
export function storedIn(cluster: EmbeddedCluster, group: string, topic = 't'): string | undefined {
  const path = `/consumers/${group}/offsets/${topic}/0`;
  return cluster.znodes(path).get(path);
}
