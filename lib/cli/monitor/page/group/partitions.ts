import type { GroupView, PartitionRow } from '../../views';
import { wordsOf } from '../parts/search';

/** A {@link PartitionRow} tuple converted to an object with named fields. */
export type Partition = ReturnType<typeof partitionOf>;

function partitionOf(row: PartitionRow, { owners, members }: GroupView) {
  const [
    topic,
    partition,
    ownerIndex,
    offset,
    logEnd,
    lag,
    lagSeconds,
    stillSeconds,
    store,
    marks,
    error,
    curve,
  ] = row;
  const owner = owners[ownerIndex ?? -1];
  return {
    topic,
    partition,
    offset,
    logEnd,
    lag,
    lagSeconds,
    stillSeconds,
    store,
    marks,
    error,
    curve,
    owner: owner?.name ?? null,
    /** The id of the live member that owns the partition, or null if there is none. */
    member: members[owner?.member ?? -1]?.consumerId ?? null,
  };
}

export function partitionsOf(view: GroupView): Partition[] {
  return view.partitions.map((row) => partitionOf(row, view));
}

/**
 * Identifies a row of the partition table. A partition has two rows while ZooKeeper and Kafka hold different offsets,
 * so the key of the ZooKeeper row then includes the store. Other keys leave it out, because the store can change with
 * every update if a group commits to both, and a row whose key changes loses its place.
 */
export function rowKeyOf({ topic, partition, store, marks }: Partition): string {
  const key = `${topic}/${partition}`;
  return store === 'zookeeper' && marks.includes('stores-differ') ? `${key}/${store}` : key;
}

/**
 * Filters partitions by a search such as `orders`, `orders 7`, `orders-7` or part of an owner's name. A member's full
 * id matches only that member's partitions.
 */
export function searchPartitions(
  partitions: readonly Partition[],
  { members }: GroupView,
  search: string,
): readonly Partition[] {
  if (members.some(({ consumerId }) => consumerId === search)) {
    return partitions.filter(({ member }) => member === search);
  }
  return wordsOf(search).reduce((left, word) => {
    if (/^\d+$/.test(word)) return withNumber(left, word);
    return left.filter(
      ({ topic, partition, owner }) =>
        `${topic}-${partition}`.toLowerCase() === word ||
        [`${topic}-`, owner ?? ''].some((text) => text.toLowerCase().includes(word)),
    );
  }, partitions);
}

/**
 * Finds the partitions with this number or topic, and otherwise those whose topic contains the number. Owners are not
 * searched, because their names contain long runs of digits, which would match almost everything.
 */
function withNumber(partitions: readonly Partition[], digits: string): readonly Partition[] {
  const exact = partitions.filter(({ topic, partition }) => partition === Number(digits) || topic === digits);
  return exact.length > 0 ? exact : partitions.filter(({ topic }) => topic.includes(digits));
}
