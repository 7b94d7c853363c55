/** The two cases in which a change of offsets could go to a store that the group does not read. */
import { excerpt } from '../../common/excerpt';
import { wrongArguments } from '../../common/wrongArguments';
import type { ClusterAccess } from '../cluster/ClusterAccess';
import type { OffsetsStorage } from '../types';
import type { GroupRecord } from './readGroups';

/**
 * Throws if a change would go only to Kafka, although the group may live in the brokers' ZooKeeper. KRaft brokers have
 * none.
 */
export function assertNoHiddenZookeeper(access: ClusterAccess, { group, kafka }: GroupRecord): void {
  if (access.usesZookeeper || access.storage === 'kafka' || access.isAtBrokers) return;
  if (kafka?.isManaged === true || access.cluster.metadata.versions?.isKraft === true) return;
  throw wrongArguments([
    `group ${excerpt(group)} has no members on record at the coordinator, so it may be a ZooKeeper group. If it is, set ` +
      'zookeeper.connect (--zookeeper). Otherwise set offsets.storage (--offsets-storage) to kafka',
  ]);
}

/** Returns the store for a group's first offsets. Throws if the group could be of either kind. */
export function firstStoreOf(access: ClusterAccess, { group, hasNodes }: GroupRecord): OffsetsStorage {
  if (!access.usesZookeeper || access.isAtBrokers) return 'kafka';
  // Kafka 0.8 has no coordinator groups.
  if (hasNodes === true || access.cluster.metadata.versions?.legacy === '0.8') return 'zookeeper';
  throw wrongArguments([
    `group ${excerpt(group)} is neither in ZooKeeper nor known to the brokers. If it is new or was deleted, set ` +
      'offsets.storage (--offsets-storage) to where its members commit: kafka for a coordinator group, or zookeeper',
  ]);
}
