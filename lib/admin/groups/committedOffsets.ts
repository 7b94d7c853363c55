import { ConnectorError } from '../../common/errors';
import { groupBy } from '../../common/groupBy';
import { orNull } from '../../common/orError';
import { keyOf, namesOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import { wrongArguments } from '../../common/wrongArguments';
import type { Store } from '../../group/migration/phases';
import type { ClusterAccess } from '../cluster/ClusterAccess';
import type { OffsetsStorage } from '../types';
import { hasMoved, onlyAtCoordinator, phaseOf, validStoreOf } from './migrationState';
import type { GroupRecord } from './readGroups';
import type { StoredOffset } from './zookeeperGroup';

/* A group's committed offsets in ZooKeeper and Kafka, and the rules for which of them are in effect. */

export const STORES: readonly OffsetsStorage[] = ['zookeeper', 'kafka'];

/** A committed offset, with the store that holds it. */
export interface CommittedOffsetInStore extends StoredOffset {
  readonly store: OffsetsStorage | 'both';
}

/** The committed offset that is in effect, followed by the other store's offset if ZooKeeper and Kafka disagree. */
export type PartitionCommittedOffsets = readonly [CommittedOffsetInStore, ...CommittedOffsetInStore[]];

/**
 * Returns the store that holds the group's authoritative offsets, or null if that is unknown.
 *
 * The `offsets.storage` setting and the group's migration may name different stores. In the migration's initial phase,
 * `zookeeper`, the setting wins. In every other phase, the migration wins. The group's members follow the same rule.
 */
export function storeOf(record: GroupRecord, storage: OffsetsStorage | null): Store | null {
  const valid = validStoreOf(record);
  return phaseOf(record) === 'zookeeper' ? (storage ?? valid) : (valid ?? storage);
}

export function warnOfIgnoredStorage({ storage, logger }: ClusterAccess, record: GroupRecord): void {
  const store = storeOf(record, storage);
  if (storage !== null && store !== storage)
    logger.warn(
      `offsets.storage (--offsets-storage) is ignored: the group's migration has made ${store} the valid store`,
    );
}

/** Returns the committed offsets of a group, keyed by {@link keyOf}. */
export function committedOffsetsOf(
  record: GroupRecord,
  storage: OffsetsStorage | null,
): ReadonlyMap<string, PartitionCommittedOffsets> {
  const store = storeOf(record, storage);
  // Once the group has switched to the coordinator, the offsets in Kafka take precedence. The copy in ZooKeeper is used
  // only for partitions whose offset Kafka has deleted, which is not known while Kafka cannot be read.
  if (hasMoved(phaseOf(record)) && !record.unread.includes('kafka'))
    return new Map([...committedOffsetsIn(record, 'zookeeper'), ...committedOffsetsIn(record, 'kafka')]);
  if (store !== 'both') return committedOffsetsIn(record, store);
  return new Map(Array.from(committedOffsetsIn(record, null), ([key, [larger]]) => [key, [larger]]));
}

/**
 * Returns the committed offsets in one store or in both, keyed by {@link keyOf}.
 *
 * @param storage - the store to read, or null for both
 */
export function committedOffsetsIn(
  record: GroupRecord,
  storage: OffsetsStorage | null,
): ReadonlyMap<string, PartitionCommittedOffsets> {
  const all = (storage === null ? STORES : [storage]).flatMap(
    (store) => record[store]?.offsets.map((at): CommittedOffsetInStore => ({ ...at, store })) ?? [],
  );
  const committed: Map<string, PartitionCommittedOffsets> = groupBy(all, keyOf);
  for (const [key, [inZookeeper, inKafka]] of committed) {
    if (inKafka === undefined) continue;
    if (inZookeeper.offset === inKafka.offset) committed.set(key, [{ ...inKafka, store: 'both' }]);
    // ZooKeeper and Kafka disagree, so start the list with the offset that members would use. In a coordinator group,
    // that is Kafka's offset. In other groups it is the larger offset, because members with `dual.commit.enabled`
    // resume there.
    else if (kindOf(record) === 'coordinator' || rankOf(inKafka) > rankOf(inZookeeper))
      committed.set(key, [inKafka, inZookeeper]);
  }
  return committed;
}

/**
 * Returns the keys (see {@link offsetKey}) of the offsets that `committedOffsetsOf` leaves out, because the other
 * store's offset is the valid one.
 */
export function ignoredOffsetsOf(record: GroupRecord, storage: OffsetsStorage | null): string[] {
  if (record.zookeeper === null || record.kafka === null || storeOf(record, storage) === null) return [];
  const committed = committedOffsetsOf(record, storage);
  const isIgnored = (at: CommittedOffsetInStore): boolean =>
    ![at.store, 'both'].some((store) => committed.get(keyOf(at))?.[0].store === store);
  return STORES.flatMap((store) => [...committedOffsetsIn(record, store).values()].flat())
    .filter(isIgnored)
    .map((at) => offsetKey(at, orNull(at.offset)));
}

/** Identifies the offset of a partition in a store. A commit of another offset changes the key. */
export function offsetKey(
  at: TopicPartition & { readonly store: CommittedOffsetInStore['store'] | null },
  offset: number | null,
): string {
  return `${keyOf(at)} ${at.store} ${offset}`;
}

/**
 * Throws if ZooKeeper and Kafka hold different offsets for a partition. Used where guessing the store would be unsafe.
 */
export function assertStoresAgree(committed: readonly PartitionCommittedOffsets[]): void {
  const differing = committed.filter(({ length }) => length > 1).map(([at]) => at);
  if (differing.length === 0) return;
  throw wrongArguments([
    `ZooKeeper and Kafka hold different offsets for ${namesOf(differing.sort(byPartition))}; choose one with offsets.storage (--offsets-storage)`,
  ]);
}

/**
 * Returns where the group's membership is managed: in ZooKeeper, by the coordinator, or both.
 *
 * If a group has no members, its migration state decides. A group with neither members nor a migration is judged by its
 * past. It is a ZooKeeper group if it has znodes and no member has ever joined it through the coordinator.
 */
export function kindOf(record: GroupRecord): 'zookeeper' | 'coordinator' | 'both' {
  const { zookeeper, kafka, hasNodes } = record;
  // Once the group has switched to the coordinator, members that remain in ZooKeeper do not count. They cannot consume,
  // because the migration has locked the owner znodes of all partitions.
  if (hasMoved(phaseOf(record))) return 'coordinator';
  const isRegistered = zookeeper?.registrations.some(({ isLive }) => isLive) === true;
  if (isRegistered) return onlyAtCoordinator(record).length > 0 ? 'both' : 'zookeeper';
  const hasOthers = kafka?.members.some(({ consumerId }) => consumerId === null) === true;
  if (validStoreOf(record) !== null && !hasOthers) return 'zookeeper';
  return hasNodes === true && kafka?.isManaged !== true ? 'zookeeper' : 'coordinator';
}

export function byPartition(a: TopicPartition, b: TopicPartition): number {
  return Number(a.topic > b.topic) - Number(a.topic < b.topic) || a.partition - b.partition;
}

/** Orders the offsets of a partition. An unreadable or outdated one comes before all others. */
export function rankOf({ offset, isOutdated }: CommittedOffsetInStore): number {
  return ConnectorError.is(offset) || isOutdated ? -1 : offset;
}
