import { excerpt } from '../common/excerpt';
import { orNull, orThrow } from '../common/orError';
import { barePartition, keyOf, namesOf } from '../common/partitionNames';
import { isLegalTopicName } from '../zookeeper/paths';
import type { ClusterAccess } from './cluster/ClusterAccess';
import { hasMoved, phaseOf } from './groups/migrationState';
import {
  assertStoresAgree,
  byPartition,
  committedOffsetsIn,
  committedOffsetsOf,
  rankOf,
  STORES,
  warnOfIgnoredStorage,
  type CommittedOffsetInStore,
} from './groups/committedOffsets';
import { assertComplete, assertExists, readGroup, type GroupRecord } from './groups/readGroups';
import { logIdsOf, withLogId } from './logIds';
import type { ExportedOffset } from './types';

export async function exportOffsets(access: ClusterAccess, group: string): Promise<ExportedOffset[]> {
  const { storage, metadata, logger } = access;
  const record = await readGroup(access, group);
  assertExists(access, record);
  if (storage === null || record[storage] === null || phaseOf(record) !== null) assertComplete(record);
  warnOfIgnoredStorage(access, record);
  const all = [...committedOffsetsOf(record, storage).values()];
  // Omit the offsets of partitions that no longer exist, because importing them would fail. Without brokers, omit
  // at least the znodes that no topic can be named after, such as `=1+1`, which a spreadsheet would evaluate.
  const committed = all.filter(([at]) => orNull(metadata)?.has(at) ?? isLegalTopicName(at.topic));
  if (committed.length < all.length)
    logger.warn(
      `${all.length - committed.length} offsets are left out, because their partitions do not exist`,
    );
  if (all.length === 0)
    logger.warn(`group ${excerpt(group)} has no offsets${storage === null ? '' : ` in ${storage}`}`);
  assertStoresAgree(committed);
  const offsets = committed.map(([at]) => at).sort(byPartition);
  warnOfLaterOffsets(access, record, offsets);
  // These offsets are not left out, because exporting and importing them is how a group moves to a copy of its log.
  for (const topic of new Set(offsets.flatMap((at) => (at.isOutdated ? at.topic : []))))
    logger.warn(
      `topic "${topic}" is newer than its offsets, or has another id than when they were stored. If it was created ` +
        'again, they would skip messages, so import them only if these brokers have a copy of the same log',
    );
  const logIdOf = await logIdsOf(access, offsets);
  return offsets.map((at) =>
    withLogId({ ...barePartition(at), nextOffset: orThrow(at.offset) }, logIdOf(at)),
  );
}

/** Warns if the other store is ahead. The members then probably commit there, and the exported offsets stand still. */
function warnOfLaterOffsets(
  { logger }: ClusterAccess,
  record: GroupRecord,
  exported: readonly CommittedOffsetInStore[],
): void {
  for (const store of STORES) {
    // After a migration, later offsets in ZooKeeper are those of old members, which may have skipped messages.
    if (store === 'zookeeper' && hasMoved(record.kafka?.phase ?? null)) continue;
    const stored = committedOffsetsIn(record, store);
    const behind = exported.filter((at) =>
      stored.get(keyOf(at))?.some((other) => rankOf(other) > rankOf(at)),
    );
    if (behind.length > 0)
      logger.warn(
        `${store} holds later offsets for ${namesOf(behind)}. If the members commit there, set offsets.storage (--offsets-storage) to ${store}`,
      );
  }
}
