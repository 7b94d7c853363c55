import type { TopicPartition } from '../../common/types';
import type { GroupPaths } from '../../zookeeper/paths';

const MIB = 1024 * 1024;
/**
 * A warning is logged when the paths of a session's owner znodes add up to this many bytes. To close a session,
 * ZooKeeper writes all these paths into one transaction. By default, a transaction must not exceed 2 MiB (twice
 * `jute.maxbuffer`).
 */
const WARN_AT_BYTES = MIB;
/** The size of the length prefix before each path in a ZooKeeper transaction. */
const LENGTH_BYTES = 4;

/**
 * Returns a warning if a session that owns these partitions comes close to ZooKeeper's transaction size limit, and
 * otherwise null. From ZooKeeper 3.6 on, closing a session is one transaction with the paths of all its ephemeral
 * znodes. Servers that cannot read that transaction drop out of the ensemble (ZOOKEEPER-4306).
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
