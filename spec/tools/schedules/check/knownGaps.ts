/** The cases in which the package is known to skip messages against its promises. docs/schedules.md lists them. */
import type { History } from './History';
import type { Skip } from './partitionHistories';

/**
 * With brokers in KRaft mode, ZooKeeper does not show which partitions are new. So a member of a ZooKeeper group takes all that
 * exist at its first rebalance for old ones.
 */
export function missesAddedPartition(history: History, partition: string, { member, atMs }: Skip): boolean {
  const { kafka, membership } = history.rules;
  if (kafka !== '4' || (membership !== 'zookeeper' && membership !== 'migrating')) return false;
  const createdMs = history.createdMs(partition);
  const reading = history
    .all('reading')
    .findLast(
      (one) =>
        one.member === member &&
        one.atMs <= atMs &&
        (one.topic === null || partition.startsWith(`${one.topic}/`)),
    );
  const phases = history.all('phase').filter((one) => one.member === member);
  const hasChangedSides = phases.some((one) => one.atMs > createdMs && one.atMs <= atMs);
  return (reading?.atMs ?? Infinity) > createdMs || hasChangedSides;
}
