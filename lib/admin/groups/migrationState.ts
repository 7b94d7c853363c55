import type { MigrationPhase } from '../../common/events';
import type { CoordinatedGroup } from '../../group/migration/KafkaGroup';
import type { Store } from '../../group/migration/phases';
import type { GroupInKafka } from './kafkaGroups';
import type { GroupRecord } from './readGroups';

/* Functions that derive the state of a group's migration from its `GroupRecord`. */

/**
 * Returns the group's migration phase, or null if it has no migration. If ZooKeeper has no migration znode, the phase
 * comes from the metadata of the offsets in Kafka.
 */
export function phaseOf({ zookeeper, kafka, hasNodes }: GroupRecord): MigrationPhase | null {
  if (zookeeper?.migration != null) return zookeeper.migration.state.phase;
  // If the group has znodes but no migration state, members have used ZooKeeper again since the migration. The phase
  // recorded in Kafka is then outdated.
  return hasNodes === true ? null : (kafka?.mark ?? null);
}

/** True if the group has switched to the coordinator, and its offsets have not been moved back to ZooKeeper. */
export function hasMoved(phase: MigrationPhase | null): boolean {
  return phase === 'coordinator' || phase === 'returning' || phase === 'finished';
}

/**
 * Returns the store that holds the authoritative offsets according to the migration, or null if no migration determines
 * it.
 */
export function validStoreOf(record: GroupRecord): Store | null {
  const migration = record.zookeeper?.migration;
  if (migration == null) return phaseOf(record) === null ? null : 'kafka';
  const { phase, store, nodeVersion } = migration.state;
  if (phase !== 'zookeeper') return store;
  // Prefer the store that the live members declare, because their settings may have changed. Until a command updates
  // it, the migration znode only holds the store of the first migrating member.
  const [declared, other] = new Set(migration.members.flatMap(({ readiness }) => readiness?.store ?? []));
  if (declared !== undefined && other === undefined) return declared;
  return nodeVersion > 0 ? store : null;
}

/** True in the intermediate phases of a switch, which the members advance whenever they are running. */
export function isUnderWay(phase: MigrationPhase | null): boolean {
  return phase !== null && phase !== 'zookeeper' && phase !== 'coordinator' && phase !== 'finished';
}

/** Returns the ids of the live members in ZooKeeper that do not have `group.membership=migrating`. */
export function notMigrating({ zookeeper }: GroupRecord): string[] {
  const live =
    zookeeper?.registrations.filter(({ isLive }) => isLive).map(({ consumerId }) => consumerId) ?? [];
  const members = zookeeper?.migration?.members;
  // The two lists are read separately. A member that is in only one of them has left in between, and is ignored.
  return live.filter((id) => members?.some((one) => one.consumerId === id && one.readiness === null) ?? true);
}

/** Returns the coordinator's members, except for migrating members that are also registered in ZooKeeper. */
export function onlyAtCoordinator(record: GroupRecord): GroupInKafka['members'] {
  const members = record.kafka?.members ?? [];
  const migrating = record.zookeeper?.migration?.members.filter(({ readiness }) => readiness !== null) ?? [];
  // During a rebalance, the coordinator does not report the subscriptions that identify migrating members. If a switch
  // is in progress, assume that all members are migrating.
  if (coordinatedGroupOf(record).members === null)
    return migrating.length > 0 && isUnderWay(phaseOf(record)) ? [] : members;
  return members.filter((one) => !migrating.some(({ consumerId }) => consumerId === one.consumerId));
}

export function coordinatedGroupOf({ kafka }: GroupRecord): CoordinatedGroup {
  if (kafka === null) return { isManaged: false, members: [] };
  const { isConverted = false, state, members } = kafka;
  return isConverted || state === 'Stable' || members.length === 0 ? kafka : { ...kafka, members: null };
}
