import type { TopicPartition } from '../../../lib';
import { EmbeddedTestCluster } from '../cluster/EmbeddedTestCluster';
import { usesZookeeper } from '../cluster/kafkaJars';
import { RealCluster } from '../cluster/RealCluster';
import { startRealBrokers, type Brokers } from '../cluster/startRealBrokers';
import { compareDeliveries, type DeliveryReport, type Receiver } from '../deliveries';
import { SteadyLoad, type ProducedAt } from '../produce/SteadyLoad';
import { BUSY_MS, waitFor } from '../waitFor';
import { LocalMember, type LocalMemberOptions } from './LocalMember';
import { NodeMember } from './NodeMember';

const LIMIT_MS = 90_000;
const PARTITIONS = 6;

/** Any member of the group, whatever its client. */
export interface GroupPeer extends Receiver {
  readonly owned: readonly string[] | ReadonlyMap<string, unknown>;
  readonly errors: readonly unknown[];
  /** For error messages. */
  readonly log: string;
}

/** A member that leaves the group cleanly. */
export type LeavingPeer = GroupPeer & AsyncDisposable & { stop(): Promise<unknown> };

interface ScenePlace {
  readonly cluster: Brokers;
  /** Where the members register; null if the brokers coordinate the group. */
  readonly zookeeper: RealCluster | null;
  /** Whether other scenes use the cluster, too. */
  readonly isShared: boolean;
}

export interface Flaws extends Pick<DeliveryReport, 'missing' | 'repeated'> {
  readonly errors: readonly unknown[];
}

export const FLAWLESS: Flaws = { missing: [], repeated: [], errors: [] };

type Properties = LocalMemberOptions['properties'];

/** Who manages the group, as in the setting `group.membership`. */
export type GroupKind = 'coordinator' | 'zookeeper';

/** Any release of Kafka will do. */
const ZOOKEEPER_RELEASE = '3.9.1';

let started = 0;

/** A group with members of any client, which reads one topic under steady load. */
export class GroupScene implements AsyncDisposable {
  readonly group: string;
  readonly topic: string;
  readonly cluster: Brokers;
  /** Every member that ever joined. */
  readonly members: (GroupPeer & AsyncDisposable)[] = [];
  readonly #place: ScenePlace;
  #partitions: number;
  #load: SteadyLoad;
  /** The messages of earlier loads that the group must receive. */
  #produced: readonly ProducedAt[] = [];

  private constructor(place: ScenePlace, topic: string, partitions: number) {
    this.#place = place;
    this.cluster = place.cluster;
    this.topic = topic;
    this.group = `readers-of-${topic}`;
    this.#partitions = partitions;
    this.#load = this.#startLoad();
  }

  /** With real brokers of this release. A group in ZooKeeper has a separate ZooKeeper, which Kafka 4 does not use. */
  static async real(kafka: string, membership: GroupKind = 'coordinator'): Promise<GroupScene> {
    const zookeeper =
      membership === 'zookeeper' ? await RealCluster.start({ kafka: ZOOKEEPER_RELEASE, brokers: 0 }) : null;
    try {
      const cluster = await startRealBrokers({ kafka, brokers: 2 });
      return await GroupScene.#start({ cluster, zookeeper, isShared: false });
    } catch (error) {
      await zookeeper?.stop();
      throw error;
    }
  }

  static async embedded(kafka: string): Promise<GroupScene> {
    const cluster = await EmbeddedTestCluster.start({ kafka, brokers: 2 });
    return GroupScene.#start({ cluster, zookeeper: null, isShared: false });
  }

  /** With a new topic and a new group on a cluster that outlives the scene. */
  static on(cluster: Brokers, partitions = PARTITIONS): Promise<GroupScene> {
    return GroupScene.#start({ cluster, zookeeper: null, isShared: true }, partitions);
  }

  static async #start(place: ScenePlace, partitions = PARTITIONS): Promise<GroupScene> {
    const topic = `shared-${++started}`;
    try {
      await place.cluster.createTopic(topic, { partitions });
      return new GroupScene(place, topic, partitions);
    } catch (error) {
      if (!place.isShared) await place.cluster.stop();
      throw error;
    }
  }

  get bootstrapServers(): string {
    return this.cluster.brokers.map(({ host, port }) => `${host}:${port}`).join(',');
  }

  /** One of our members, in this process. */
  join(properties?: Properties, options?: Pick<LocalMemberOptions, 'handle'>): Promise<LocalMember> {
    return this.prepare(properties, options).start();
  }

  /** Like `join`, but the spec starts the member. */
  prepare(properties?: Properties, options?: Pick<LocalMemberOptions, 'handle'>): LocalMember {
    return this.add(new LocalMember({ ...this.#options(properties), ...options }));
  }

  /** One of our members that can be killed. It also commits at short intervals. */
  async joinProcess(properties?: Properties): Promise<NodeMember> {
    return this.add(await NodeMember.start(this.#options({ 'auto.commit.interval.ms': 500, ...properties })));
  }

  add<M extends GroupPeer & AsyncDisposable>(member: M): M {
    this.members.push(member);
    return member;
  }

  /**
   * Resolves when these members own each partition exactly once, in equal shares, and each partition has delivered new
   * messages to its owner.
   */
  async untilShared(...members: readonly GroupPeer[]): Promise<void> {
    await this.until(`an equal share for each of ${members.length} members`, () => {
      const shares = members.map(ownedBy);
      const isEqual = shares.every((owned) => owned.length === this.#partitions / members.length);
      return isEqual && new Set(shares.flat()).size === this.#partitions;
    });
    const before = members.map(({ messages }) => messages.length);
    await this.until('new messages of each partition', () =>
      members.every((member, n) => {
        const read = new Set(member.messages.slice(before[n]).map(textOf));
        return ownedBy(member).every((at) => read.has(at));
      }),
    );
  }

  /**
   * The other client leads the group, then ours, and then the other one again: whoever joins an empty group leads it
   * until it leaves.
   */
  async leadInTurn(joinOther: () => Promise<LeavingPeer>): Promise<void> {
    const other = this.add(await joinOther());
    await this.untilShared(other);
    const ours = await this.join();
    await this.untilShared(other, ours);
    await other.stop();
    await this.untilShared(ours);
    const second = this.add(await joinOther());
    await this.untilShared(ours, second);
    await ours.stop();
    await this.untilShared(second);
  }

  /** The group need not receive what was produced so far, as with `auto.offset.reset=latest`. Nothing is produced during `first`. */
  async countFromNow(first?: () => Promise<void>): Promise<void> {
    await this.#load.stop();
    await first?.();
    this.#produced = [];
    this.#load = this.#startLoad();
  }

  /** Resolves when the new partitions have their first messages. */
  async addPartitions(total: number): Promise<void> {
    await this.cluster.addPartitions(this.topic, total);
    this.#partitions = total;
    await this.#restartLoad();
    await this.until('messages in the new partitions', () =>
      this.#load.produced.some(({ partition }) => partition === total - 1),
    );
  }

  /** Does the work while nothing is produced, and no message is on its way to a member. */
  async whileQuiet(work: () => Promise<void>): Promise<void> {
    await this.finish();
    await work();
    await this.#restartLoad();
  }

  /** Ends the load, and resolves when the members have received everything. */
  async finish(): Promise<DeliveryReport & { readonly count: number }> {
    const produced = [...this.#produced, ...(await this.#load.stop())];
    const report = (): DeliveryReport => compareDeliveries(produced, this.members);
    await this.until(`all of ${produced.length} messages`, () => {
      const { missing } = report();
      if (missing.length > 0) throw new Error(`${missing.length} missing: ${missing.slice(0, 10).join(' ')}`);
      return true;
    });
    return { ...report(), count: produced.length };
  }

  /** Finishes, and resolves with all that went wrong; compare it with `FLAWLESS`. */
  async flaws(): Promise<Flaws> {
    const { missing, repeated } = await this.finish();
    return { missing, repeated, errors: this.members.flatMap(({ errors }) => errors) };
  }

  async until(description: string, condition: () => boolean): Promise<void> {
    await waitFor(condition, {
      timeoutMs: LIMIT_MS,
      description,
      details: () => this.members.map(({ log }) => log).join('\n'),
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#load.stop().catch(() => undefined); // finish() reports it
    await Promise.allSettled(this.members.map((member) => member[Symbol.asyncDispose]()));
    if (!this.#place.isShared) await this.cluster.stop();
    await this.#place.zookeeper?.stop();
  }

  #options(properties: Properties): LocalMemberOptions {
    return {
      zookeeperConnect: this.#place.zookeeper?.zookeeperConnect ?? 'unused:2181',
      group: this.group,
      topics: { [this.topic]: 1 },
      properties: {
        'bootstrap.servers': this.bootstrapServers,
        // The shortest session that brokers allow by default.
        ...(this.#place.zookeeper === null
          ? { 'group.membership': 'coordinator', 'session.timeout.ms': 6_000, 'heartbeat.interval.ms': 500 }
          : {}),
        ...properties,
      },
    };
  }

  #startLoad(): SteadyLoad {
    const magic = usesZookeeper(this.cluster.kafka) ? 0 : 2;
    // Kafka 0.9 may lose a request when a member starts, see docs/compatibility.md.
    const limits = { timeoutMs: LIMIT_MS, attemptMs: BUSY_MS };
    return new SteadyLoad(this.cluster, this.topic, this.#partitions, { magic, ...limits });
  }

  async #restartLoad(): Promise<void> {
    this.#produced = [...this.#produced, ...(await this.#load.stop())];
    this.#load = this.#startLoad();
  }
}

function ownedBy({ owned }: GroupPeer): readonly string[] {
  return owned instanceof Map ? [...(owned as ReadonlyMap<string, unknown>).keys()] : (owned as string[]);
}

function textOf({ topic, partition }: TopicPartition): string {
  return `${topic}/${partition}`;
}
