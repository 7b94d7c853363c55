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
  // `migrate finish` deletes all znodes of the group, so afterwards only Kafka knows the phase. If the group has any
  // znodes now, members have joined through ZooKeeper again, and the phase in Kafka no longer applies.
  return hasNodes === true ? null : (kafka?.phase ?? null);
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
  // The group is in ZooKeeper, so the members' settings decide where its offsets are. If all live members name the same
  // store, return it. Otherwise fall back on the store in the migration znode, which may be outdated. A znode with
  // version 0 is of no use here: it holds only the setting of the one member that created it.
  const [declared, other] = new Set(migration.members.flatMap(({ readiness }) => readiness?.store ?? []));
  if (declared !== undefined && other === undefined) return declared;
  return nodeVersion > 0 ? store : null;
}

/**
 * True if the group is partway through a switch from ZooKeeper to the coordinator, or back. These phases are temporary:
 * as long as members are running, they advance to the next phase without a further command.
 */
export function isUnderWay(phase: MigrationPhase | null): boolean {
  return phase !== null && phase !== 'zookeeper' && phase !== 'coordinator' && phase !== 'finished';
}

/** Returns the ids of the live members in ZooKeeper that do not have `group.membership=migrating`. */
export function notMigrating({ zookeeper }: GroupRecord): string[] {
  const live =
    zookeeper?.registrations.filter(({ isLive }) => isLive).map(({ consumerId }) => consumerId) ?? [];
  const members = zookeeper?.migration?.members;
  // `live` and `members` come from separate reads of ZooKeeper. Ignore an id that is missing from `members`, because
  // that member left between the two reads.
  return live.filter((id) => members?.some((one) => one.consumerId === id && one.readiness === null) ?? true);
}

/** Returns the members of the coordinator group, except for migrating members that are also registered in ZooKeeper. */
export function onlyAtCoordinator(record: GroupRecord): GroupInKafka['members'] {
  const members = record.kafka?.members ?? [];
  const migrating = record.zookeeper?.migration?.members.filter(({ readiness }) => readiness !== null) ?? [];
  // A migrating member is recognized by its subscription, but the coordinator reports no subscriptions while it is
  // rebalancing. So guess. If the group is in the middle of a switch, and has migrating members in ZooKeeper, assume
  // that all members at the coordinator are migrating. Otherwise assume that none is.
  if (coordinatedGroupOf(record).members === null)
    return migrating.length > 0 && isUnderWay(phaseOf(record)) ? [] : members;
  return members.filter((one) => !migrating.some(({ consumerId }) => consumerId === one.consumerId));
}

export function coordinatedGroupOf({ kafka }: GroupRecord): CoordinatedGroup {
  if (kafka === null) return { isManaged: false, members: [] };
  const { isConverted = false, state, members } = kafka;
  return isConverted || state === 'Stable' || members.length === 0 ? kafka : { ...kafka, members: null };
}
