import { groupBy } from '../common/groupBy';
import { keyOf } from '../common/partitionNames';
import type { GroupSnapshot } from './describe';
import { offsetKey } from './groups/positions';
import type { GroupDescription, PartitionDescription } from './types';

/*
 * A leftover is an offset that a group no longer uses, because it commits to the other store. While the group's own
 * store cannot be read, leftovers look like its offsets, so only an earlier poll can tell them apart. A monitor that
 * starts during the outage can take them for the group's offsets.
 */

/**
 * Returns the row with the offset that the members use in each partition, keyed by {@link keyOf}. A partition is listed
 * twice if ZooKeeper and Kafka hold different offsets, and the members use the first of the two. They never update an
 * offset with the mark `stale-offset`.
 */
export function rowsInUse(
  partitions: readonly PartitionDescription[],
): ReadonlyMap<string, PartitionDescription> {
  const current = partitions.filter(({ marks }) => !marks.includes('stale-offset'));
  return new Map(Array.from(groupBy(current, keyOf), ([key, [row]]) => [key, row]));
}

/** Finds the leftovers in a snapshot of both stores, and returns their keys (see {@link offsetKey}). */
export function leftoversOf({ description, ignoredOffsets }: GroupSnapshot): ReadonlySet<string> {
  const inUse = rowsInUse(description.partitions);
  // The offset of a deleted partition is unused too, but may well be in the group's own store.
  const isDeleted = ({ marks, logEndOffset }: PartitionDescription): boolean =>
    marks.includes('stale-offset') && logEndOffset === null;
  const leftovers = new Set(ignoredOffsets);
  for (const row of description.partitions)
    if (inUse.get(keyOf(row)) !== row && !isDeleted(row)) leftovers.add(offsetKey(row, row.currentOffset));
  return leftovers;
}

/**
 * Makes a group's offsets and lag unknown if they come from one store alone, and that store still has a leftover. One
 * leftover is enough, because it shows that the group does not commit there.
 */
export function withoutLeftovers(
  { description, isPartial }: GroupSnapshot,
  leftovers: ReadonlySet<string>,
): GroupDescription {
  const isLeftover = (row: PartitionDescription): boolean => leftovers.has(offsetKey(row, row.currentOffset));
  if (!isPartial || !description.partitions.some(isLeftover)) return description;
  const unknown = { lag: null, lagSeconds: null };
  const partitions = description.partitions.map((row) => {
    const marks = row.marks.filter((mark) => mark !== 'out-of-range' && mark !== 'recreated');
    return { ...row, ...unknown, currentOffset: null, store: null, marks };
  });
  return { ...description, ...unknown, countedPartitions: 0, outOfRange: 0, partitions };
}
