import type { MigrationPhase } from '../../common/events';
import type { CoordinatedGroup } from '../../group/migration/KafkaGroup';
import type { Store } from '../../group/migration/phases';
import type { KafkaGroup } from './kafkaGroups';
import type { GroupRecord } from './readGroups';

/* What the record of a group says about its migration. */

/** Null if the group has nothing to do with a migration. Without a state in ZooKeeper, the marks in Kafka tell. */
export function phaseOf({ zookeeper, kafka, hasNodes }: GroupRecord): MigrationPhase | null {
  if (zookeeper?.migration != null) return zookeeper.migration.state.phase;
  // Members that have used ZooKeeper since then have made it an ordinary group again.
  return hasNodes === true ? null : (kafka?.mark ?? null);
}

/** Whether the group has switched, and its offsets have not gone back yet. */
export function hasMoved(phase: MigrationPhase | null): boolean {
  return phase === 'coordinator' || phase === 'returning' || phase === 'finished';
}

/** The store whose offsets count; null if no migration tells. */
export function validStoreOf(record: GroupRecord): Store | null {
  const migration = record.zookeeper?.migration;
  if (migration == null) return phaseOf(record) === null ? null : 'kafka';
  const { phase, store, nodeVersion } = migration.state;
  if (phase !== 'zookeeper') return store;
  // The node has the store of the first migrating member until a command writes it, and settings may have changed since.
  const [declared, other] = new Set(migration.members.flatMap(({ readiness }) => readiness?.store ?? []));
  if (declared !== undefined && other === undefined) return declared;
  return nodeVersion > 0 ? store : null;
}

/** Whether the members are taking steps, or would if they ran. */
export function isUnderWay(phase: MigrationPhase | null): boolean {
  return phase !== null && phase !== 'zookeeper' && phase !== 'coordinator' && phase !== 'finished';
}

/** The names of the live members in ZooKeeper that do not have `group.membership=migrating`. */
export function notMigrating({ zookeeper }: GroupRecord): string[] {
  const live =
    zookeeper?.registrations.filter(({ isLive }) => isLive).map(({ consumerId }) => consumerId) ?? [];
  const members = zookeeper?.migration?.members;
  // One that has left between the two reads is in only one of the lists.
  return live.filter((id) => members?.some((one) => one.consumerId === id && one.readiness === null) ?? true);
}

/** The members at the coordinator, without those that are migrating and also registered in ZooKeeper. */
export function onlyAtCoordinator(record: GroupRecord): KafkaGroup['members'] {
  const members = record.kafka?.members ?? [];
  const migrating = record.zookeeper?.migration?.members.filter(({ readiness }) => readiness !== null) ?? [];
  // During a rebalance, the coordinator does not tell who they are.
  if (coordinatedGroupOf(record).members === null)
    return migrating.length > 0 && isUnderWay(phaseOf(record)) ? [] : members;
  return members.filter((one) => !migrating.some(({ consumerId }) => consumerId === one.consumerId));
}

export function coordinatedGroupOf({ kafka }: GroupRecord): CoordinatedGroup {
  if (kafka === null) return { isManaged: false, members: [] };
  const { isConverted = false, state, members } = kafka;
  return isConverted || state === 'Stable' || members.length === 0 ? kafka : { ...kafka, members: null };
}
