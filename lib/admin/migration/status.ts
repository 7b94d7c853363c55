import { Deadline } from '../../common/Deadline';
import { ConnectorError } from '../../common/errors';
import type { MigrationPhase } from '../../common/events';
import { excerpt } from '../../common/excerpt';
import { messagesOf, orNull } from '../../common/orError';
import { keyOf } from '../../common/partitionNames';
import { canMigrate, expiresAsWhole, EXPIRY_WARNING } from '../../group/migration/KafkaGroup';
import type { MigrationNodes, RegisteredMember } from '../../group/migration/MigrationNodes';
import { obstaclesAmong, obstaclesAtCoordinator } from '../../group/migration/obstacles';
import type { Store } from '../../group/migration/phases';
import { phaseWithoutState } from '../../group/migration/phaseWithoutState';
import type { AdminSetup, ClusterAccess } from '../cluster/ClusterAccess';
import { coordinatedGroupOf, hasMoved, validStoreOf } from '../groups/migrationState';
import { byPartition, STORES } from '../groups/committedOffsets';
import {
  assertComplete,
  assertExists,
  assertOneCluster,
  readGroup,
  type GroupRecord,
} from '../groups/readGroups';
import type { MigrationMember, MigrationOffset, MigrationStatus } from '../types';
import { nodesOf, withKafkaGroup } from './groupSides';
import { inRounds, isTransient } from './inRounds';

/** A reason to refuse the next switch, whether to the coordinator or back to ZooKeeper. */
interface Obstacle {
  readonly text: string;
  /** True if the obstacle may disappear by itself within seconds. */
  readonly isTransient: boolean;
}

/** A migration status, together with the group record and obstacles that it was computed from. */
export interface StatusSnapshot {
  readonly record: GroupRecord;
  readonly obstacles: readonly Obstacle[];
  readonly status: MigrationStatus;
}

type ControllerNode = Awaited<ReturnType<MigrationNodes['controller']>>;

const NOT_MIGRATING = 'it does not have group.membership=migrating';

export function migrationStatus(setup: AdminSetup, group: string, waitMs = 0): Promise<MigrationStatus> {
  return inRounds(setup, new Deadline(waitMs), async (access, isOver) => {
    const snapshot = await readSnapshot(access, group);
    const isHopeless = ConnectorError.is(access.zookeeper) && !isTransient(access.zookeeper);
    return snapshot.status.ok || isHopeless || isOver()
      ? reported(access, snapshot)
      : awaitedBy(snapshot.status);
  });
}

/**
 * Returns the status from the snapshot. It first logs a warning if the group has switched back to ZooKeeper but keeps
 * its offsets in Kafka. To the coordinator, such a group looks empty, so Kafka will eventually delete its offsets.
 */
export function reported(
  { logger, metadata }: ClusterAccess,
  { record, status }: StatusSnapshot,
): MigrationStatus {
  const { phase, goal, validStore } = status;
  const group = coordinatedGroupOf(record);
  const isBack = phase === 'zookeeper' && goal === phase && group.members?.length === 0;
  const usesKafka = validStore === 'kafka' || validStore === 'both';
  if (isBack && usesKafka && expiresAsWhole(group, orNull(metadata)?.versions)) logger.warn(EXPIRY_WARNING);
  return status;
}

/** Describes what a migration whose status is not `ok` is waiting for. */
export function awaitedBy({
  phase,
  goal,
  waitingFor,
}: Pick<MigrationStatus, 'phase' | 'goal' | 'waitingFor'>): string {
  if (phase === goal) return 'the members to be ready';
  return waitingFor ?? `the phase "${goal}", from "${phase}"`;
}

export async function readSnapshot(
  access: ClusterAccess,
  group: string,
  { isFinishing = false } = {},
): Promise<StatusSnapshot> {
  await assertOneCluster(access, group);
  const record = await readGroup(access, group);
  assertExists(access, record);
  const state = record.zookeeper?.migration?.state;
  const phase = state?.phase ?? (await unrecordedPhase(access, record, isFinishing));
  const controller = state === undefined ? null : await nodesOf(access, group).controller();
  return snapshotOf(access, record, phase, controller);
}

export function snapshotOf(
  access: ClusterAccess,
  record: GroupRecord,
  phase: MigrationPhase,
  controller: ControllerNode,
): StatusSnapshot {
  const state = record.zookeeper?.migration?.state;
  const goal = state?.goal ?? (phase === 'zookeeper' ? 'zookeeper' : 'coordinator');
  const obstacles = obstaclesOf(access, record, phase);
  const members = membersOnBothSides(record, phase);
  // An unreachable ZooKeeper is not an error once the migration is finished, because it may have been decommissioned.
  const errors = messagesOf(record.errors.filter((one) => phase !== 'finished' || one !== access.zookeeper));
  const isAtRest = phase === 'finished' ? record.zookeeper === null : phase === goal;
  const isClear = obstacles.length + errors.length === 0 && members.every(({ problem }) => problem === null);
  const status: MigrationStatus = {
    group: record.group,
    ok: isAtRest && isClear,
    phase,
    goal,
    validStore: hasMoved(phase) ? 'kafka' : validStoreOf(record),
    calledOff: state?.calledOff ?? null,
    waitingFor: isAtRest ? null : waitingFor(phase, controller),
    members,
    obstacles: obstacles.map(({ text }) => text),
    offsets: offsetsOf(record),
    errors,
  };
  return { record, obstacles, status };
}

/**
 * Returns the offset store that the members are configured to use while their membership is managed in ZooKeeper. The
 * group can switch to the coordinator only if all members use the same store.
 */
export function homeOf(record: GroupRecord): Store {
  const state = record.zookeeper?.migration?.state;
  if (state !== undefined && state.phase !== 'zookeeper') return state.home;
  return registeredIn(record).find(({ readiness }) => readiness !== null)?.readiness?.store ?? 'zookeeper';
}

async function unrecordedPhase(
  access: ClusterAccess,
  record: GroupRecord,
  isFinishing: boolean,
): Promise<MigrationPhase> {
  const { group, zookeeper, kafka, hasNodes } = record;
  if (hasNodes === null && kafka?.phase != null) return kafka.phase;
  const nodes = nodesOf(access, group);
  if (hasNodes !== false && zookeeper === null) assertComplete(record);
  // Return early if possible. `withKafkaGroup` looks up the coordinator, which can make the brokers create
  // `__consumer_offsets`, and reading the status should not change the cluster.
  if (kafka === null && (zookeeper?.topicsWithNodes.length !== 0 || record.errors.length === 0))
    return 'zookeeper';
  return withKafkaGroup(access, group, (one) =>
    phaseWithoutState({
      group,
      nodes,
      kafka: one,
      cluster: access.cluster,
      signal: access.signal,
      isFinishing,
    }),
  );
}

function waitingFor(phase: MigrationPhase, controller: ControllerNode): string | null {
  if (phase === 'finished') return 'finish to remove the nodes in ZooKeeper';
  return controller === null ? 'a migrating member to take the next step' : controller.waitingFor;
}

function obstaclesOf({ metadata }: ClusterAccess, record: GroupRecord, phase: MigrationPhase): Obstacle[] {
  if (phase === 'finished') return [];
  const lasting = (text: string): Obstacle => ({ text, isTransient: false });
  const passing = (text: string): Obstacle => ({ text, isTransient: true });
  const coordinated = coordinatedGroupOf(record);
  const atCoordinator = obstaclesAtCoordinator(coordinated).map(lasting);
  if (coordinated.members === null)
    atCoordinator.push(passing("the coordinator's group is rebalancing, so its members are unknown"));
  if (hasMoved(phase)) return atCoordinator;

  // Check here that the brokers are new enough for a migration. The members cannot report this for Kafka 0.8, because
  // such a broker just closes the connection when it gets a request that it does not know.
  const versions = orNull(metadata)?.versions;
  if (versions != null && !canMigrate(versions)) return [lasting('the brokers are older than Kafka 0.10.2')];

  const members = registeredIn(record);
  // Right after a switch back from the coordinator, the members may not have registered in ZooKeeper yet. Their absence
  // is then only transient. This is possible only if a switch was ever requested. Each request updates the migration
  // znode, so check that its version is above 0.
  const mayRegister = (record.zookeeper?.migration?.state.nodeVersion ?? 0) > 0;
  const none = { text: 'the group has no members in ZooKeeper', isTransient: mayRegister };
  return [
    ...(members.length === 0 ? [none] : []),
    ...obstaclesAmong(members, homeOf(record)).map(lasting),
    ...members.flatMap(({ consumerId, readiness }) =>
      readiness?.problem == null || readiness.isPermanent
        ? []
        : passing(`member ${excerpt(consumerId)} is not ready: ${readiness.problem}`),
    ),
    ...atCoordinator,
  ];
}

function registeredIn({ zookeeper }: GroupRecord): readonly RegisteredMember[] {
  return (
    zookeeper?.migration?.members ??
    zookeeper?.registrations.map(({ consumerId }) => ({ consumerId, readiness: null })) ??
    []
  );
}

function membersOnBothSides(record: GroupRecord, phase: MigrationPhase): MigrationMember[] {
  const { members, isConverted = false } = coordinatedGroupOf(record);
  const joined = members ?? [];
  const inZookeeper = registeredIn(record).map(({ consumerId, readiness }): MigrationMember => ({
    consumerId,
    isInZookeeper: true,
    isAtCoordinator: joined.some((one) => one.consumerId === consumerId),
    isMigrating: readiness !== null,
    store: readiness?.store ?? null,
    problem: readiness === null ? NOT_MIGRATING : readiness.problem,
  }));
  const others = joined
    .filter((one) => !inZookeeper.some(({ consumerId }) => consumerId === one.consumerId))
    .map(({ consumerId, memberId, protocol }): MigrationMember => {
      const isMigrating =
        consumerId !== null || (isConverted && protocol === 'classic' && phase !== 'zookeeper');
      return {
        consumerId: consumerId ?? memberId,
        isInZookeeper: false,
        isAtCoordinator: true,
        isMigrating,
        store: null,
        problem: isMigrating || phase === 'finished' ? null : NOT_MIGRATING,
      };
    });
  return [...inZookeeper, ...others.sort((a, b) => (a.consumerId < b.consumerId ? -1 : 1))];
}

function offsetsOf(record: GroupRecord): MigrationOffset[] {
  const rows = new Map<string, MigrationOffset>();
  for (const store of STORES) {
    for (const { topic, partition, offset } of record[store]?.offsets ?? []) {
      const key = keyOf({ topic, partition });
      const row = rows.get(key) ?? { topic, partition, zookeeper: null, kafka: null };
      rows.set(key, { ...row, [store]: orNull(offset) });
    }
  }
  return [...rows.values()].sort(byPartition);
}
