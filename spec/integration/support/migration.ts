/** What the specs of the migration share. */
import type { MigrationPhase } from '../../../lib';
import type { EmbeddedCluster } from '../../../lib/testing';
import type { TestCluster, TestClusterOptions } from '../../support/cluster/TestCluster';
import { cluster, useCluster } from '../../support/cluster/useCluster';
import { MigratingGroup, STORES, type MigratingGroupOptions } from '../../support/group/MigratingGroup';
import { GroupOffsets } from '../../support/GroupOffsets';
import type { LocalMember } from '../../support/members/LocalMember';
import { ZookeeperTap, type Hold } from '../../support/proxy/ZookeeperTap';

export type Group = MigratingGroup<TestCluster>;
export type Store = keyof typeof STORES;

export interface GroupOptions extends MigratingGroupOptions {
  /** Default: 'zookeeper'. */
  readonly store?: Store;
}

/** The last release with the Scala connector, and the last one with ZooKeeper. */
export const RELEASES = ['1.1.1', '3.9.1'];

/** Members must not lose a session or give up a pause, however busy the machine is. */
const LONG_SESSIONS = {
  'zookeeper.session.timeout.ms': 60_000,
  'session.timeout.ms': 60_000,
  'heartbeat.interval.ms': 200,
  'rebalance.drain.timeout.ms': 30_000,
};

/** For members whose end the group must wait for: the shortest that servers allow by default. */
export const SHORT_SESSIONS = { 'zookeeper.session.timeout.ms': 6_000, 'session.timeout.ms': 6_000 };

export const ZOOKEEPER_PROPERTIES = {
  // That of real servers. Embedded ones would otherwise shorten the sessions.
  maxSessionTimeout: '60000',
  // The members of many groups connect from one host, which real servers allow only 60 connections.
  maxClientCnxns: '0',
};

/** Defines the tests once for each release, with a cluster that they share. */
export function onEachRelease(define: () => void, options: Omit<TestClusterOptions, 'kafka'> = {}): void {
  describe.each(RELEASES)('on Kafka %s', (kafka) => {
    useCluster({ kafka, zookeeperProperties: ZOOKEEPER_PROPERTIES, ...options });
    // The first members of a new cluster would otherwise wait for the offsets topic, and warn of it.
    beforeAll(() => new GroupOffsets(cluster.brokers, 'first').coordinator());
    define();
  });
}

/** A group without members. Its load is light, because many groups run at once. */
export function newGroup(
  { store = 'zookeeper', ...options }: GroupOptions = {},
  on: TestCluster = cluster,
): Promise<Group> {
  const properties = { ...LONG_SESSIONS, ...STORES[store], ...options.properties };
  return MigratingGroup.on(on, { load: { pauseMs: 150 }, ...options, properties });
}

/** A proxy in front of ZooKeeper, which ends with the group. */
export async function tapFor(group: Group | MigratingGroup<EmbeddedCluster>): Promise<ZookeeperTap> {
  const tap = await ZookeeperTap.start(group.cluster);
  group.defer(() => tap[Symbol.asyncDispose]());
  return tap;
}

/**
 * Keeps the group in a phase, once it gets there. The first member of a group is its migration controller, and must use
 * this tap. It follows the phase like the others, but takes no step.
 */
export function holdIn(phase: MigrationPhase, { paths }: Group, tap: ZookeeperTap): Hold {
  const isReached = (): boolean =>
    tap.of('getData', paths.migration).at(-1)?.data?.includes(`"phase":"${phase}"`) === true;
  return tap.hold(({ op, path }) => op === 'exists' && path === `${paths.migration}/steward` && isReached());
}

/** A phase, and the command that leads through it. `call off` is `back` while the members are joining. */
export interface Step {
  readonly phase: MigrationPhase;
  readonly way: 'switch' | 'back' | 'call off';
  readonly store: Store;
}

export const STEPS: readonly Step[] = [
  { way: 'switch', phase: 'preparing', store: 'kafka' },
  { way: 'switch', phase: 'unlocking', store: 'both' },
  { way: 'switch', phase: 'joining', store: 'kafka' },
  { way: 'switch', phase: 'switching', store: 'zookeeper' },
  { way: 'switch', phase: 'coordinator', store: 'zookeeper' },
  { way: 'back', phase: 'returning', store: 'zookeeper' },
  { way: 'back', phase: 'unlocking', store: 'kafka' },
  { way: 'back', phase: 'zookeeper', store: 'zookeeper' },
  { way: 'call off', phase: 'leaving', store: 'both' },
  { way: 'call off', phase: 'restoring', store: 'kafka' },
];

/** Those that each member sees, because they last or wait for it. */
export const SHARED_STEPS = STEPS.filter(({ phase }) => phase !== 'unlocking' && phase !== 'leaving');

export function stepsIn(...phases: readonly MigrationPhase[]): Step[] {
  return STEPS.filter(({ phase }) => phases.includes(phase));
}

/** Acts as soon as the member next learns of this phase, before it follows. Settles like the action. */
export function inPhase(
  wanted: MigrationPhase,
  member: LocalMember,
  action: () => unknown,
): Promise<unknown> {
  return new Promise((resolve) => {
    const forget = member.connector.on('migration:changed', ({ phase }) => {
      if (phase !== wanted) return;
      forget();
      resolve(action());
    });
  });
}

export function goalOf({ way }: Pick<Step, 'way'>): MigrationPhase {
  return way === 'switch' ? 'coordinator' : 'zookeeper';
}

/**
 * Brings a settled group to the start of this way, calls `arm`, and gives the command. Resolves with the result of `arm`,
 * once that has settled.
 *
 * @param tap - of the migration controller
 */
export async function setOut<T>(
  group: Group,
  tap: ZookeeperTap,
  { way }: Pick<Step, 'way'>,
  arm: () => T,
): Promise<Awaited<T>> {
  const { admin, name } = group;
  const joining = way === 'call off' ? holdIn('joining', group, tap) : null;
  if (way !== 'switch') {
    await admin.switchToCoordinator(name);
    await group.untilPhase(way === 'back' ? 'coordinator' : 'joining');
    if (joining) await group.until('the next step of the migration controller', () => joining.held);
    await group.settle();
  }
  const armed = arm();
  await (way === 'switch' ? admin.switchToCoordinator(name) : admin.switchToZookeeper(name));
  joining?.release();
  return await armed;
}

/** Resolves when a settled group has got to this step. It stays there until the hold is released. */
export async function reach(step: Step, group: Group, tap: ZookeeperTap): Promise<Hold> {
  const hold = await setOut(group, tap, step, () => holdIn(step.phase, group, tap));
  await group.untilPhase(step.phase);
  return hold;
}

/** Gives each partition of a topic this offset in Kafka. The coordinator's group must be empty. */
export async function storeInKafka(group: Group, offset: number, topic = group.topic): Promise<void> {
  const offsets = new GroupOffsets(group.cluster.brokers, group.name);
  await Promise.all(group.partitions.map((partition) => offsets.store(topic, partition, offset)));
}

/** The offsets of a topic's partitions in Kafka; -1 where there is none. */
export function inKafka(group: Group, topic = group.topic): Promise<number[]> {
  const offsets = new GroupOffsets(group.cluster.brokers, group.name);
  return Promise.all(group.partitions.map((partition) => offsets.stored(topic, partition)));
}

/** The same for ZooKeeper. */
export async function inZookeeper(group: Group, topic = group.topic): Promise<number[]> {
  return listOf(await group.stored(), group, topic);
}

/** The same for the ends of the logs. */
export async function endsOf(group: Group, topic = group.topic): Promise<number[]> {
  return listOf(await group.ends(), group, topic);
}

function listOf(offsets: ReadonlyMap<string, number>, { partitions }: Group, topic: string): number[] {
  return partitions.map((partition) => offsets.get(`${topic}/${partition}`) ?? -1);
}
