import { groupBy } from '../common/groupBy';
import { keyOf } from '../common/partitionNames';
import type { GroupSnapshot } from './describe';
import { offsetKey } from './groups/committedOffsets';
import type { GroupDescription, PartitionDescription } from './types';

/*
 * Tells the committed offsets that a group uses from those that it left behind in the other store, ZooKeeper or Kafka.
 * While the group's own store cannot be read, the unused offsets look like its current ones, so only an earlier poll can
 * tell them apart. A monitor that starts during the outage can mistake them for the current ones.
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

/** Finds the unused offsets in a snapshot of both stores, and returns their keys (see {@link offsetKey}). */
export function unusedOffsetsOf({ description, ignoredOffsets }: GroupSnapshot): ReadonlySet<string> {
  const inUse = rowsInUse(description.partitions);
  // The offset of a deleted partition does not count, because it may well be in the group's own store.
  const isDeleted = ({ marks, logEndOffset }: PartitionDescription): boolean =>
    marks.includes('stale-offset') && logEndOffset === null;
  const unusedOffsets = new Set(ignoredOffsets);
  for (const row of description.partitions)
    if (inUse.get(keyOf(row)) !== row && !isDeleted(row))
      unusedOffsets.add(offsetKey(row, row.currentOffset));
  return unusedOffsets;
}

/**
 * Makes a group's offsets and lag unknown if they come from one store alone, and that store still has an unused offset.
 * One is enough, because it shows that the group does not commit there.
 */
export function withoutUnusedOffsets(
  { description, isPartial }: GroupSnapshot,
  unusedOffsets: ReadonlySet<string>,
): GroupDescription {
  const isUnused = (row: PartitionDescription): boolean =>
    unusedOffsets.has(offsetKey(row, row.currentOffset));
  if (!isPartial || !description.partitions.some(isUnused)) return description;
  const unknown = { lag: null, lagSeconds: null };
  const partitions = description.partitions.map((row) => {
    const marks = row.marks.filter((mark) => mark !== 'out-of-range' && mark !== 'recreated');
    return { ...row, ...unknown, currentOffset: null, store: null, marks };
  });
  return { ...description, ...unknown, countedPartitions: 0, outOfRange: 0, partitions };
}
