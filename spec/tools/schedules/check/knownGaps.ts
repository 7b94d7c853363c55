/** The cases in which the package is known to skip messages against its promises. docs/schedules.md lists them. */
import type { History } from './History';
import type { Skip } from './partitionHistories';

/**
 * A member that has not seen a partition appear may take it for an old one.
 *
 * @param hadOffsets - whether the group had stored offsets of the topic by then
 */
export function missesAddedPartition(
  history: History,
  partition: string,
  { member, atMs }: Skip,
  hadOffsets: boolean,
): boolean {
  const { kafka, membership } = history.rules;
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
  if (hasChangedSides) return true;
  if ((reading?.atMs ?? Infinity) <= createdMs) return false;
  // With brokers in KRaft mode, ZooKeeper does not show which partitions are new.
  const isKraftInZookeeper = kafka === '4' && (membership === 'zookeeper' || membership === 'migrating');
  return isKraftInZookeeper || !hadOffsets || history.traitsOf(member)?.isStatic === true;
}
