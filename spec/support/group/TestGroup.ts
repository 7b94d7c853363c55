import { GroupPaths } from '../../../lib/zookeeper/paths';
import { ClaimHistory } from '../checker/ClaimHistory';
import {
  compareDeliveries,
  partitionOf,
  type DeliveryReport,
  type Excuse,
  type Expectations,
  type Produced,
} from '../checker/deliveries';
import { committedBy, uncommitted, type Recorded } from '../checker/excuses';
import type { BrokerAddress } from '../cluster/clusterFiles';
import { usesZookeeper } from '../cluster/kafkaJars';
import type { TopicOptions } from '../cluster/TestCluster';
import { ZookeeperAdmin } from '../cluster/ZookeeperAdmin';
import { LocalMember, type LocalMemberOptions } from '../members/LocalMember';
import { NodeMember, type NodeMemberOptions } from '../members/NodeMember';
import { asText, ownersOf } from '../ownership';
import { Producer } from '../produce/Producer';
import { SteadyLoad, type SteadyLoadOptions } from '../produce/SteadyLoad';
import type { BrokerTaps } from '../proxy/BrokerTaps';
import { BUSY_MS, waitFor } from '../waitFor';
import { agreeWith, expectedOwners, isShared, type GroupState, type Strategy } from './assignments';
import { ownedBy, type GroupKind, type Member, type Reading } from './Member';

/** How long `TestGroup.until` waits for a condition. The value is generous enough for a busy machine. */
const LIMIT_MS = 90_000;

/** What a group needs from a real or embedded cluster. */
export interface Cluster {
  readonly kafka?: string;
  readonly brokers: readonly BrokerAddress[];
  readonly zookeeperConnect?: string;
  readonly taps?: BrokerTaps;
  createTopic(topic: string, options: TopicOptions): unknown;
  addPartitions(topic: string, total: number): unknown;
}

/** The topics to create, each with its options or its number of partitions. */
export type Topics = Readonly<Record<string, number | TopicOptions>>;

export interface TestGroupOptions {
  /** The group id. Default: a new, unique name. */
  readonly name?: string;
  /** Default: 'zookeeper'. */
  readonly membership?: GroupKind;
  /** Default: 'range'. */
  readonly strategy?: Strategy;
  /** The topics to create. Default: one new topic. */
  readonly topics?: Topics;
  /** The number of partitions of the topic that is created when `topics` is omitted. Default: 4. */
  readonly partitions?: number;
  /** Whether to start a background producer for each topic right away. An object also sets the producers' options. */
  readonly load?: boolean | Pick<SteadyLoadOptions, 'pauseMs' | 'attemptMs'>;
  /**
   * An offset to store in ZooKeeper for each partition of the first topic, so that no member has to look up and store a
   * start offset.
   */
  readonly startAt?: number;
  /** The `zookeeper.connect` of the members. Default: the cluster's. */
  readonly zookeeperConnect?: string;
  /** Whether each client.id includes the group's name, so that a proxy can tell members of different groups apart. */
  readonly uniqueClientIds?: boolean;
  /** Connector settings for all members that `join`, `prepare` and `joinProcess` create. */
  readonly properties?: LocalMemberOptions['properties'];
}

/**
 * The options of a new member. By default, the member reads the group's first topic with one stream. `name` is used as
 * both `consumer.id` and `client.id`.
 */
export type JoinOptions<Options = LocalMemberOptions> = Partial<Omit<Options, 'group'>> &
  Reading & { readonly name?: string };

/** Produces messages until it is stopped. */
export interface Load extends AsyncDisposable {
  readonly produced: readonly Produced[];
  stop(): Promise<unknown>;
}

export interface Flaws extends Omit<DeliveryReport, 'takenOver'> {
  readonly errors: readonly unknown[];
}

export const FLAWLESS: Flaws = { missing: [], repeated: [], wrong: [], errors: [] };

/**
 * A connector setting that delays auto-commits beyond the end of a test. With it in the `properties` of `joinProcess`,
 * a periodic commit cannot hide that a rebalance or shutdown failed to commit.
 */
export const NO_AUTO_COMMIT = { 'auto.commit.interval.ms': 600_000 };

let created = 0;

/** A ZooKeeper or coordinator group under test, with its topics, their producers, and members of any Kafka client. */
export class TestGroup<C extends Cluster = Cluster> implements AsyncDisposable {
  readonly cluster: C;
  readonly name: string;
  /** Whether ZooKeeper or the coordinator manages the group at the moment. */
  membership: GroupKind;
  readonly strategy: Strategy;
  readonly zookeeperConnect: string;
  readonly paths: GroupPaths;
  readonly #options: TestGroupOptions;
  /** The number of partitions of each topic. */
  readonly #topics = new Map<string, number>();
  readonly #readings = new Map<Member, Reading>();
  /** The members that have not left through `leave` or `kill`. */
  readonly #present = new Set<Member>();
  readonly #excuses: Excuse[] = [];
  /** The running background producer of each topic; null before the producers start and while they are stopped. */
  #running: Map<string, SteadyLoad> | null = null;
  /** All background producers, running or stopped, whose messages the group must receive. */
  #loads: Load[] = [];
  readonly #cleanUps: (() => unknown)[] = [];
  #claims: ClaimHistory | undefined;
  #names = 0;

  protected constructor(cluster: C, options: TestGroupOptions) {
    created += 1;
    this.cluster = cluster;
    this.name = options.name ?? `group-${created}`;
    this.membership = options.membership ?? 'zookeeper';
    this.strategy = options.strategy ?? 'range';
    this.zookeeperConnect = options.zookeeperConnect ?? cluster.zookeeperConnect ?? '127.0.0.1:1';
    this.paths = new GroupPaths(this.name);
    this.#options = { topics: { [`shared-${created}`]: options.partitions ?? 4 }, ...options };
  }

  /** Creates a group without members, and creates its topics on `cluster`. */
  static on<C extends Cluster>(cluster: C, options: TestGroupOptions = {}): Promise<TestGroup<C>> {
    return new TestGroup(cluster, options).setUp();
  }

  protected async setUp(): Promise<this> {
    const { topics = {}, startAt, load = false } = this.#options;
    await this.createTopics(topics);
    if (startAt !== undefined) await this.#store(startAt);
    if (load !== false) this.#startLoad();
    return this;
  }

  /** The name of the first topic that was created for this group. */
  get topic(): string {
    return [...this.#topics.keys()][0] ?? '';
  }

  /** The partition numbers of the first topic. */
  get partitions(): number[] {
    return Array.from({ length: this.#topics.get(this.topic) ?? 0 }, (_, partition) => partition);
  }

  /** The addresses of the test proxies (taps) in front of the brokers, or of the brokers if there are no proxies. */
  get bootstrapServers(): string {
    const { brokers, taps } = this.cluster;
    const tapped = taps?.all.map(({ proxy }) => proxy) ?? [];
    return (tapped.length > 0 ? tapped : brokers).map(({ host, port }) => `${host}:${port}`).join();
  }

  /** Every member that ever joined. */
  get members(): Member[] {
    return [...this.#readings.keys()];
  }

  /** The members that have not left through `leave` or `kill`. */
  get present(): Member[] {
    return [...this.#present];
  }

  /** The messages that this group's background producers have successfully written so far. */
  get produced(): Produced[] {
    return this.#loads.flatMap(({ produced }) => produced);
  }

  /** The history of partition owners in a ZooKeeper group. Recording starts when this getter is first read. */
  get claims(): ClaimHistory {
    return (this.#claims ??= new ClaimHistory(this.zookeeperConnect, this.name, () => this.#allPartitions));
  }

  /** Returns the ZooKeeper path that holds the owner of `partition` in the group's first topic. */
  owner(partition: number): string {
    return this.paths.owner(this.topic, partition);
  }

  /** Returns the ZooKeeper path that holds the committed offset of `partition` in the group's first topic. */
  offset(partition: number): string {
    return this.paths.offset(this.topic, partition);
  }

  // Topics and load

  async createTopics(topics: Topics): Promise<void> {
    for (const [topic, given] of Object.entries(topics)) {
      const options = typeof given === 'number' ? { partitions: given } : given;
      await this.cluster.createTopic(topic, options);
      this.#topics.set(topic, options.assignment?.length ?? options.partitions ?? 1);
      if (this.#running !== null) this.#startLoad();
    }
  }

  /**
   * Grows a topic to `total` partitions. If a background producer is running for the topic, also waits until it has
   * written to the last partition.
   */
  async addPartitions(total: number, topic = this.topic): Promise<void> {
    await this.cluster.addPartitions(topic, total);
    this.#topics.set(topic, total);
    const load = this.#running?.get(topic);
    load?.grow(total);
    await this.until('messages in the new partitions', () => load?.countOf([total - 1]) !== 0);
  }

  /**
   * Registers a producer that the spec has started itself. `flaws` and `end` then expect its messages to arrive, too.
   */
  addLoad(load: Load): void {
    this.#loads.push(load);
  }

  /**
   * Stops expecting the members to receive the messages produced so far. Specs with `auto.offset.reset=latest` need
   * this, because their members skip those messages. The background producers are paused while the callback `first`
   * runs.
   */
  async countFromNow(first?: () => Promise<void>): Promise<void> {
    await this.#stopLoad();
    await first?.();
    this.#loads = [];
    this.#startLoad();
  }

  /**
   * Stops the background producers, waits until the members have received all messages, runs `work`, and restarts the
   * producers.
   */
  async whileQuiet(work: () => Promise<void>): Promise<void> {
    await this.#drain();
    await work();
    this.#startLoad();
  }

  // Members

  /** Starts a connector in this process as a member of the group. Resolves when the member has its streams. */
  join(options?: JoinOptions): Promise<LocalMember> {
    return this.prepare(options).start();
  }

  /** Creates a member in this process without starting it. The spec must call the member's `start`. */
  prepare(options: JoinOptions = {}): LocalMember {
    const all = this.#withDefaults(options);
    return this.add(new LocalMember(all), all);
  }

  /** Starts a member in a child process, which can be paused and killed. By default it auto-commits every 500 ms. */
  async joinProcess(options: JoinOptions<NodeMemberOptions> = {}): Promise<NodeMember> {
    const all = this.#withDefaults(options);
    const properties = { 'auto.commit.interval.ms': 500, ...all.properties };
    return this.add(await NodeMember.start({ ...all, properties }), all);
  }

  /** Tracks a member that the spec has started itself, with any client. */
  add<M extends Member>(member: M, reading: Reading = { topics: { [this.topic]: 1 } }): M {
    this.#readings.set(member, reading);
    this.#present.add(member);
    return member;
  }

  async leave(member: Member): Promise<void> {
    this.#present.delete(member);
    await member.stop();
  }

  /** Kills a member, and allows the messages that it had not committed to be delivered again. */
  async kill(member: Member & Partial<Pick<Recorded, 'events'>> & { kill(): Promise<void> }): Promise<void> {
    this.#present.delete(member);
    const committed = this.membership === 'zookeeper' ? await this.stored() : new Map<string, number>();
    await member.kill();
    for (const [at, offset] of committedBy({ events: member.events ?? [] })) {
      committed.set(at, Math.max(offset, committed.get(at) ?? 0));
    }
    const owned = ownedBy(member);
    const received = member.messages.filter((message) => owned.includes(partitionOf(message)));
    this.excuse(uncommitted(received, committed));
  }

  // Waiting

  /**
   * Polls the condition, and resolves with its first truthy value. On a timeout, the error includes the members' logs.
   */
  until<T>(description: string, condition: () => T | Promise<T>): ReturnType<typeof waitFor<T>> {
    const details = (): string => this.members.map(({ log }) => log).join('\n');
    return waitFor(condition, { timeoutMs: LIMIT_MS, description, details });
  }

  /** Resolves when `member` owns exactly the given `partitions` of the group's first topic. */
  async untilOwned(member: Member, partitions: readonly number[]): Promise<void> {
    const wanted = partitions.map((partition) => `${this.topic}/${partition}`).join(' ');
    await this.until(`${member.consumerId} owns ${wanted}`, () => ownedBy(member).join(' ') === wanted);
  }

  /**
   * Waits until a rebalance is complete and the group is consuming again: each of `members` (default: all current
   * members) owns its expected partitions. If the group has producers, each member must also receive a new message from
   * each of its partitions, and still own them afterwards.
   */
  async settle(...members: readonly Member[]): Promise<void> {
    const state = this.#stateOf(members);
    await this.#untilAssigned(state);
    if (this.#loads.length === 0) return;
    await this.progress(...members);
    await this.#untilAssigned(state);
  }

  /** Resolves when the owner of each partition has received a new message, which no member had received before. */
  async progress(...members: readonly Member[]): Promise<void> {
    const state = this.#stateOf(members);
    const highest = new Map<string, number>();
    for (const message of this.members.flatMap(({ messages }) => messages)) {
      highest.set(partitionOf(message), Math.max(message.offset, highest.get(partitionOf(message)) ?? -1));
    }
    const counts = state.members.map(([{ messages }]) => messages.length);
    const wanted = [...expectedOwners(state).keys()];
    await this.until('new messages of each partition', () => {
      const read = state.members.flatMap(([member, { isSilent }], n) => {
        const { owned, messages } = member;
        if (isSilent === true) return ownedBy(member);
        return messages.slice(counts[n]).flatMap(({ threadId, ...message }) => {
          const at = partitionOf(message);
          const isOwner = 'get' in owned ? owned.get(at) === threadId : owned.includes(at);
          return isOwner && message.offset > (highest.get(at) ?? -1) ? [at] : [];
        });
      });
      return wanted.every((at) => read.includes(at));
    });
  }

  /**
   * Waits until each offset committed to ZooKeeper equals the log end offset, as it should after all members have left.
   */
  async untilStored(): Promise<void> {
    const ends = await this.ends();
    await this.until(`the offsets ${JSON.stringify([...ends])}`, async () => {
      const stored = await this.stored();
      return [...ends].every(([at, end]) => stored.get(at) === end);
    });
  }

  // Checking

  /**
   * Registers a function that decides which duplicate deliveries are expected, such as those after a crash. `flaws` and
   * `end` do not report those duplicates.
   */
  excuse(excuse: Excuse): void {
    this.#excuses.push(excuse);
  }

  /** The end offsets of the logs, by "topic/partition". */
  async ends(): Promise<Map<string, number>> {
    await using producer = new Producer({ brokers: this.cluster.brokers, magic: this.#magic });
    const ends = new Map<string, number>();
    for (const [topic, count] of this.#topics) {
      for (let n = 0; n < count; n += 1) ends.set(`${topic}/${n}`, await producer.offset(topic, n));
    }
    return ends;
  }

  /** Returns the offsets that the group has committed to ZooKeeper, by "topic/partition". */
  async stored(): Promise<Map<string, number>> {
    await using zookeeper = await ZookeeperAdmin.connect(this.zookeeperConnect);
    const reads = this.#allPartitions.map(async (at) => {
      const node = await zookeeper.get(`${this.paths.offsets}/${at}`);
      return node === null ? [] : [[at, Number(String(node.data))] as const];
    });
    return new Map((await Promise.all(reads)).flat());
  }

  /**
   * Stops the producers, and waits until the members have received all messages. Returns the missing, repeated and
   * wrong messages, and the errors of the members. The result equals `FLAWLESS` if there are none.
   */
  async flaws(ends?: Expectations['ends']): Promise<Flaws> {
    await this.#drain(ends);
    const { missing, repeated, wrong } = this.#compare(ends);
    return { missing, repeated, wrong, errors: this.members.flatMap(({ errors }) => errors) };
  }

  /**
   * Waits until all messages have arrived, and makes all members leave. For a ZooKeeper group, it also waits until
   * their registrations and owner nodes are gone. Returns any missing, repeated or wrong messages, and the members'
   * errors.
   */
  async end(ends?: Expectations['ends']): Promise<Flaws> {
    await this.#drain(ends);
    await Promise.all(this.present.map((member) => this.leave(member)));
    if (this.membership === 'zookeeper') {
      await using zookeeper = await ZookeeperAdmin.connect(this.zookeeperConnect);
      await this.until('a group without members and owners', async () => {
        const ids = await zookeeper.children(this.paths.ids);
        return ids.length === 0 && (await ownersOf(zookeeper, this.name)).size === 0;
      });
    }
    await this.#claims?.[Symbol.asyncDispose]();
    return this.flaws(ends);
  }

  /** Registers a clean-up that runs when the group is disposed of, after its members have ended. */
  defer(cleanUp: () => unknown): this {
    this.#cleanUps.push(cleanUp);
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Ignore errors from stopping the producers and the recording of partition owners: `flaws` and `end` report those.
    await Promise.allSettled([...this.#loads, this.#claims].map(async (one) => one?.[Symbol.asyncDispose]()));
    const ended = await Promise.allSettled(this.members.map(async (one) => one[Symbol.asyncDispose]()));
    for (const cleanUp of this.#cleanUps) await cleanUp();
    for (const result of ended) if (result.status === 'rejected') throw result.reason;
  }

  get #magic(): 0 | 2 {
    return usesZookeeper(this.cluster.kafka ?? '') ? 0 : 2;
  }

  get #allPartitions(): string[] {
    return [...this.#topics].flatMap(([topic, length]) => Array.from({ length }, (_, n) => `${topic}/${n}`));
  }

  #withDefaults<O extends JoinOptions>(options: O): O & LocalMemberOptions {
    const { name = `member${this.#names++}` } = options;
    const { strategy, membership } = this;
    return {
      zookeeperConnect: this.zookeeperConnect,
      group: this.name,
      ...(options.filter === undefined && { topics: { [this.topic]: 1 } }),
      ...options,
      properties: {
        'consumer.id': name,
        'client.id': this.#options.uniqueClientIds === true ? `${this.name}_${name}` : name,
        'group.membership': membership,
        ...(membership === 'coordinator' && { 'bootstrap.servers': this.bootstrapServers }),
        ...(strategy !== 'range' && {
          'partition.assignment.strategy': 'roundrobin',
          'roundrobin.text.order': strategy.textOrder,
        }),
        ...this.#options.properties,
        ...options.properties,
      },
    };
  }

  #stateOf(members: readonly Member[]): GroupState {
    const all = members.length > 0 ? members : this.present;
    const readings = all.map((member) => [member, this.#readings.get(member) ?? {}] as const);
    return { topics: this.#topics, members: readings, strategy: this.strategy };
  }

  async #untilAssigned(state: GroupState): Promise<void> {
    if (this.membership === 'coordinator') {
      await this.until(`a share for each of ${state.members.length} members`, () => isShared(state));
      return;
    }
    const wanted = expectedOwners(state);
    await using zookeeper = await ZookeeperAdmin.connect(this.zookeeperConnect);
    await this.until(`owners ${asText(wanted)}`, async () => {
      return agreeWith(wanted, state) && asText(await ownersOf(zookeeper, this.name)) === asText(wanted);
    });
  }

  #startLoad(): void {
    const running = (this.#running ??= new Map<string, SteadyLoad>());
    const { load: given } = this.#options;
    // Give each produce attempt a timeout (`attemptMs`). When a member starts, a Kafka 0.9 broker may drop requests
    // from other clients, such as the producer. See docs/reference/compatibility.md.
    const options = { magic: this.#magic, attemptMs: BUSY_MS, ...(typeof given === 'object' && given) };
    for (const [topic, partitions] of this.#topics) {
      if (running.has(topic)) continue;
      const load = new SteadyLoad(this.cluster, topic, partitions, options);
      running.set(topic, load);
      this.addLoad(load);
    }
  }

  async #stopLoad(): Promise<void> {
    this.#running = null;
    await Promise.all(this.#loads.map((load) => load.stop()));
  }

  async #drain(ends?: Expectations['ends']): Promise<void> {
    await this.#stopLoad();
    await this.until(`all of ${this.produced.length} messages`, () => {
      const { missing } = this.#compare(ends);
      if (missing.length > 0) throw new Error(`${missing.length} missing: ${missing.slice(0, 10).join(' ')}`);
      return true;
    });
  }

  #compare(ends: Expectations['ends']): DeliveryReport {
    return compareDeliveries(this.produced, this.members, { excuses: this.#excuses, ends });
  }

  async #store(offset: number): Promise<void> {
    await using zookeeper = await ZookeeperAdmin.connect(this.zookeeperConnect);
    await zookeeper.mkdirp(this.paths.offsetsOf(this.topic));
    for (const partition of this.partitions) await zookeeper.create(this.offset(partition), String(offset));
  }
}
