import type { TopicPartition } from '../../common/types';
import type { GroupPaths } from '../../zookeeper/paths';

const MIB = 1024 * 1024;
/** Half of the longest transaction that servers read by default: `jute.maxbuffer`, and as much again. */
const WARN_AT_BYTES = MIB;
/** Each path is preceded by its length. */
const LENGTH_BYTES = 4;

/**
 * The warning for a session that is about to own these partitions; null if it is far from the limit. From ZooKeeper 3.6
 * on, the end of a session is one transaction with the paths of all its ephemeral nodes. Servers that cannot read it
 * drop out of the ensemble (ZOOKEEPER-4306).
 */
export function tooManyOwnerNodes(
  partitions: readonly TopicPartition[],
  paths: GroupPaths,
  chroot: string,
): string | null {
  const bytes = partitions.reduce(
    (sum, { topic, partition }) =>
      sum + LENGTH_BYTES + Buffer.byteLength(chroot + paths.owner(topic, partition)),
    0,
  );
  if (bytes < WARN_AT_BYTES) return null;
  return (
    `the paths of this member's ${partitions.length} owner nodes take ${(bytes / MIB).toFixed(1)} MiB. If a session ends with ` +
    'more than 2 MiB (twice jute.maxbuffer), ZooKeeper 3.6 and later can lose its quorum. Run more members, or see ' +
    '"Very many partitions in a ZooKeeper group" in docs/reference/groups.md'
  );
}
