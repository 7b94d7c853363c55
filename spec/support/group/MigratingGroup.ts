import type { MigrationPhase } from '../../../lib';
import { GroupAdmin } from '../../../lib/admin';
import { LocalMember } from '../members/LocalMember';
import { NodeMember } from '../members/NodeMember';
import { LONG_TIMEOUT } from '../zkconsumer';
import type { Member } from './Member';
import { TestGroup, type Cluster, type TestGroupOptions } from './TestGroup';

export type MigratingGroupOptions = Omit<TestGroupOptions, 'membership'>;

/** The settings that make a ZooKeeper group commit its offsets to ZooKeeper, to Kafka, or to both. */
export const STORES = {
  zookeeper: { 'offsets.storage': 'zookeeper' },
  kafka: { 'offsets.storage': 'kafka', 'dual.commit.enabled': false },
  both: { 'offsets.storage': 'kafka', 'dual.commit.enabled': true },
} as const;

/** The shortest session timeout that brokers allow by default, with a heartbeat interval to match. */
const SHORT_SESSION = { 'session.timeout.ms': 6_000, 'heartbeat.interval.ms': 500 };

/**
 * A consumer group for specs of the migration from ZooKeeper to Kafka's group coordinator. A background producer writes
 * to its topics. Members have `group.membership=migrating`, unless the spec sets another value.
 *
 * A spec must call `untilPhase` after each change of the migration phase. That call records whether ZooKeeper or the
 * coordinator now manages the group, which the methods `settle`, `kill` and `end` need to know.
 */
export class MigratingGroup<C extends Cluster = Cluster> extends TestGroup<C> {
  readonly admin = new GroupAdmin(
    { 'zookeeper.connect': this.zookeeperConnect, 'bootstrap.servers': this.bootstrapServers },
    LONG_TIMEOUT,
  );

  /** Creates a group without members, creates its topics, and starts a background producer for each topic. */
  static override on<C extends Cluster>(
    cluster: C,
    options: MigratingGroupOptions = {},
  ): Promise<MigratingGroup<C>> {
    const properties = {
      'group.membership': 'migrating',
      'bootstrap.servers': cluster.brokers.map(({ host, port }) => `${host}:${port}`).join(),
      ...SHORT_SESSION,
      ...options.properties,
    } as const;
    return new MigratingGroup(cluster, { load: true, ...options, properties }).setUp();
  }

  /**
   * Switches the group from ZooKeeper to the coordinator, and waits until `members` (default: all migrating members)
   * have reported the phase `coordinator`. To also wait until they consume again, call `settle`.
   */
  async switch(...members: readonly Member[]): Promise<void> {
    await this.admin.switchToCoordinator(this.name);
    await this.untilPhase('coordinator', ...members);
  }

  /** Switches the group back to ZooKeeper, and waits until the members have reported the phase `zookeeper`. */
  async back(...members: readonly Member[]): Promise<void> {
    await this.admin.switchToZookeeper(this.name);
    await this.untilPhase('zookeeper', ...members);
  }

  async finish(...members: readonly Member[]): Promise<void> {
    await this.admin.finishMigration(this.name);
    await this.untilPhase('finished', ...members);
  }

  /**
   * Waits until each of `members` reports `phase` as its current migration phase. If `members` is empty, it waits for
   * all migrating members that are still in the group.
   */
  async untilPhase(phase: MigrationPhase, ...members: readonly Member[]): Promise<void> {
    const migrating = members.length > 0 ? members : this.present.filter((one) => phasesOf(one).length > 0);
    await this.until(`the phase ${phase}`, () => migrating.every((one) => phasesOf(one).at(-1) === phase));
    this.membership = phase === 'coordinator' || phase === 'finished' ? 'coordinator' : 'zookeeper';
  }
}

/**
 * Returns the migration phases that a member has reported, in order. The list is empty if the member is not migrating.
 */
export function phasesOf(member: Member): MigrationPhase[] {
  if (!(member instanceof LocalMember || member instanceof NodeMember)) return [];
  return member.eventsOf('migration:changed').map(({ phase }) => phase);
}
