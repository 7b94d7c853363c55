import type { MigrationStatus } from '../../../lib/admin';
import type { EmbeddedCluster } from '../../../lib/testing';
import { ZookeeperAdmin } from '../cluster/ZookeeperAdmin';
import type { LocalMember } from '../members/LocalMember';
import { startZkconsumer, zkconsumer, type RunningCommand } from '../zkconsumer';
import { MigratingGroup, type MigratingGroupOptions } from './MigratingGroup';
import type { Cluster, JoinOptions } from './TestGroup';

/**
 * A consumer group for specs of the `zkconsumer` command. The group is named `g` and reads the topic `t` on an embedded
 * cluster. Its members have `group.membership=migrating`. No producer runs in the background.
 */
export class CommandedGroup<C extends EmbeddedCluster = EmbeddedCluster> extends MigratingGroup<C> {
  /** Creates a group and its topic `t` with two partitions, and writes three messages to each partition. */
  static override async on<C extends Cluster>(
    cluster: C & EmbeddedCluster,
    { properties }: Pick<MigratingGroupOptions, 'properties'> = {},
  ): Promise<CommandedGroup<C & EmbeddedCluster>> {
    const group = await new CommandedGroup(cluster, {
      name: 'g',
      topics: { t: 2 },
      properties: {
        'group.membership': 'migrating',
        'bootstrap.servers': cluster.bootstrapServers,
        'heartbeat.interval.ms': 100,
        ...properties,
      },
    }).setUp();
    group.produce(3);
    return group;
  }

  /** The paths of all of the group's nodes in ZooKeeper. */
  get nodes(): string[] {
    return [...this.cluster.znodes('/').keys()].filter((path) => path.startsWith(this.paths.root));
  }

  /** The offsets committed to Kafka, as "offset metadata", in partition order. */
  get inKafka(): string[] {
    const offsets = this.cluster.committedOffsets(this.name).get(this.topic) ?? [];
    return [...offsets]
      .sort(([a], [b]) => a - b)
      .map(([, { offset, metadata }]) => `${offset} ${metadata ?? ''}`.trim());
  }

  /** Writes `count` messages to each partition of the group's topic. */
  produce(count: number): void {
    const messages = this.partitions.flatMap((partition) =>
      Array.from({ length: count }, () => ({ partition, value: 'x' })),
    );
    this.cluster.produce(this.topic, messages);
  }

  /** Runs `zkconsumer` for this group, with the addresses of both ZooKeeper and the brokers. */
  run(line: string): ReturnType<typeof zkconsumer> {
    return zkconsumer(this.#lineOf(line));
  }

  begin(line: string): RunningCommand {
    return startZkconsumer(this.#lineOf(line));
  }

  status(): Promise<MigrationStatus> {
    return this.admin.migrationStatus(this.name);
  }

  /**
   * Adds a member, and resolves when it has read and committed the three messages that `CommandedGroup.on` wrote to
   * each partition.
   */
  async joinAndCommit(options?: JoinOptions): Promise<LocalMember> {
    const member = await this.join(options);
    await this.#commit(member, 3);
    return member;
  }

  /**
   * Calls `joinAndCommit`, and then migrates the group from ZooKeeper to the coordinator. Afterwards the member reads
   * and commits two more messages from each partition.
   */
  async joinAndSwitch(): Promise<LocalMember> {
    const member = await this.joinAndCommit();
    await this.admin.switchToCoordinator(this.name, { waitMs: 90_000 });
    this.produce(2);
    await this.#commit(member, 5);
    await this.admin.migrationStatus(this.name, { waitMs: 90_000 });
    return member;
  }

  /**
   * Adds a member with `group.membership=coordinator`. Unlike the other members, it does not take part in migrating the
   * group from ZooKeeper.
   */
  joinStranger(): Promise<LocalMember> {
    return this.join({ name: 'stranger', properties: { 'group.membership': 'coordinator' } });
  }

  /**
   * Registers a fake member in ZooKeeper that does not support migration to the coordinator. The member stays in the
   * group until the returned ZooKeeper client is closed.
   */
  async registerOldMember(): Promise<ZookeeperAdmin> {
    const zookeeper = await ZookeeperAdmin.connect(this.zookeeperConnect);
    const registration = { version: 1, subscription: { t: 1 }, pattern: 'static', timestamp: '1' };
    await zookeeper.create(this.paths.id('g_old'), JSON.stringify(registration), { ephemeral: true });
    return zookeeper;
  }

  async inZookeeper(work: (zookeeper: ZookeeperAdmin) => Promise<unknown>): Promise<void> {
    await using zookeeper = await ZookeeperAdmin.connect(this.zookeeperConnect);
    await work(zookeeper);
  }

  async #commit(member: LocalMember, offset: number): Promise<void> {
    await member.untilReceived(2 * offset);
    await member.connector.commitOffsets();
  }

  #lineOf(line: string): string {
    const group = line.startsWith('groups') ? '' : ` -G ${this.name}`;
    return `${line} --zookeeper ${this.zookeeperConnect} -b ${this.bootstrapServers}${group}`;
  }
}
