import { setTimeout as sleep } from 'node:timers/promises';

import { GroupAdmin } from '../../../../lib/admin';
import { Draw } from '../../../support/Draw';
import { GroupOffsets } from '../../../support/GroupOffsets';
import { nowMs, type Fact, type History } from '../check/History';
import { Progress } from '../check/Progress';
import type { Command } from '../member/Application';
import { BROKERS, GROUP, SCENE_TOPICS, type Scene } from '../plan/Schedule';
import { Journal } from './Journal';
import { Load } from './Load';
import { Member } from './Member';
import { addressesOf, type Addresses, type EmbeddedServers, type World } from './World';

/**
 * The timeout of `until`. It is longer than a metadata refresh, a fetch and a rebalance together, even with the long
 * intervals that idle scenes use.
 */
const LIMIT_MS = 180_000;
const POLL_MS = 100;

/**
 * `Stage.until` throws this error to end the scene when a wait times out. It first records a `stuck` event, which makes
 * the seed fail.
 */
export class Stuck extends Error {}

/**
 * Holds the cluster and the members of a scene (a short scripted scenario), and provides the steps that the scripts
 * use.
 */
export class Stage {
  readonly scene: Scene;
  readonly draw: Draw;
  /**
   * A journal with only this scene's facts. `record` writes each fact both here and to the journal of the whole seed.
   */
  readonly journal: Journal;
  readonly record: Journal['record'];
  readonly #world: World;
  readonly #clusters: EmbeddedServers[];
  readonly #members: Member[] = [];
  #servers: EmbeddedServers;
  #addresses: Addresses;
  #load: Load;
  /** Whether facts have been recorded since `until` last checked its condition. */
  #hasNews = false;

  constructor(scene: Scene, servers: EmbeddedServers, world: World, whole: Journal) {
    const rules = { ...scene.group, kafka: scene.kafka, slackMs: 0 };
    whole.record({ type: 'scene', rules });
    this.scene = scene;
    this.draw = new Draw(scene.seed);
    this.journal = new Journal(rules);
    this.record = (fact: Fact, atMs?: number): void => {
      this.#hasNews = true;
      whole.record(fact, atMs);
      this.journal.record(fact, atMs);
    };
    this.#world = world;
    this.#clusters = [servers];
    this.#servers = servers;
    this.#addresses = servers.cluster;
    this.#load = new Load(servers, this.draw, this.record);
  }

  get servers(): EmbeddedServers {
    return this.#servers;
  }

  get load(): Load {
    return this.#load;
  }

  get live(): Member[] {
    return this.#members.filter(({ isLive }) => isLive);
  }

  /** Creates the topics, and writes `messages` messages to each partition. */
  async create(topics: readonly string[], messages: number): Promise<void> {
    const { cluster } = this.#servers;
    if (this.scene.group.store !== 'zookeeper') await new GroupOffsets(cluster.brokers, GROUP).coordinator();
    for (const topic of topics) {
      const partitions = topic === SCENE_TOPICS[0] ? 2 : 1;
      this.record({
        type: 'creating',
        partitions: Array.from({ length: partitions }, (_, n) => `${topic}/${n}`),
      });
      await cluster.createTopic(topic, { partitions, replicas: BROKERS.length });
      this.#load.topics.set(topic, partitions);
    }
    if (messages > 0) await this.write(topics, messages);
  }

  async write(topics: readonly string[], messages = this.draw.between(2, 8)): Promise<void> {
    for (const topic of topics)
      for (let n = 0; n < (this.#load.topics.get(topic) ?? 0); n += 1)
        await this.#load.write(topic, n, messages);
  }

  /** Starts a member, and returns its name. */
  join(): string {
    const { member, group, kafka } = this.scene;
    const name = `s${this.#members.length + 1}`;
    const addresses = addressesOf(this.#addresses, { ...group, kafka });
    const settings = { ...member.settings, ...addresses, 'consumer.id': name, 'client.id': name };
    const world = { ...this.#world, servers: { cluster: this.#addresses } };
    this.#members.push(new Member({ ...member, name, settings }, world, this.record));
    return name;
  }

  /** Starts the members, and waits until they have caught up with all topics. */
  async start(): Promise<void> {
    // Wait so that the existing messages are clearly older than the group. With KRaft, message timestamps are the only
    // way for a member to tell that a partition existed before the group.
    await sleep(1_000);
    for (let n = 0; n < this.scene.size; n += 1) this.join();
    await this.catchUp();
  }

  async tell(command: Command): Promise<void> {
    for (const member of this.live) await member.tell(command);
  }

  /**
   * Waits until the group has read all messages of these topics. With manual commits, the members then commit, unless
   * another client commits for them.
   */
  async catchUp(topics = SCENE_TOPICS): Promise<void> {
    const isReading = (history: History, { plan }: Member): boolean =>
      history.all('reading').some(({ member }) => member === plan.name);
    await this.until(
      'the group has caught up',
      (history) =>
        this.live.every((one) => isReading(history, one)) && new Progress(history).hasCaughtUp(topics),
    );
    if (this.scene.group.commits === 'manual' && this.scene.kind !== 'other client') await this.commit();
  }

  async commit(): Promise<void> {
    const count = this.journal.history.all('call ended').length + this.live.length;
    await this.tell('commit');
    await this.until('the commits have ended', (history) => history.all('call ended').length >= count);
  }

  /** Writes messages to these topics, and waits until the group has read them. */
  async pass(topics = SCENE_TOPICS): Promise<void> {
    await this.write(topics);
    await this.catchUp(topics);
  }

  async stop(): Promise<void> {
    await this.tell('leave');
    await this.until(
      'the members have left',
      (history) => history.all('left', 'killed').length === this.#members.length,
    );
    // Give the members time to finish their last work, and to check for leaked timers, sockets and listeners.
    await sleep(POLL_MS);
  }

  async until(goal: string, isReached: (history: History) => boolean): Promise<void> {
    this.#hasNews = true;
    for (const lastMs = nowMs() + LIMIT_MS; nowMs() < lastMs;) {
      const hasNews = this.#hasNews;
      this.#hasNews = false;
      if (hasNews && isReached(this.journal.history)) return;
      await sleep(POLL_MS);
    }
    this.record({ type: 'stuck', goal });
    throw new Stuck(goal);
  }

  /**
   * Returns a `GroupAdmin` for running an operator's commands. For a ZooKeeper group, `offsets.storage` is set
   * explicitly, because the admin cannot detect the store before the group has committed an offset.
   */
  admin({ isNewGroup = false } = {}): GroupAdmin {
    const { kafka, group } = this.scene;
    const isInOneOfTwo = group.membership === 'zookeeper' && group.store !== 'dual';
    const addresses = addressesOf(this.#addresses, { ...group, kafka });
    const ifUnclear = isNewGroup ? 'zookeeper' : undefined;
    const withZookeeper = isInOneOfTwo ? group.store : ifUnclear;
    return new GroupAdmin(
      { ...addresses, 'offsets.storage': 'zookeeper.connect' in addresses ? withZookeeper : 'kafka' },
      { logger: null },
    );
  }

  /**
   * Replaces ZooKeeper, or the whole cluster, with a new and empty one. The proxies of the running members keep
   * pointing at the old servers until `reroute` is called.
   */
  async abandon(what: 'ZooKeeper' | 'cluster'): Promise<void> {
    const old = this.#servers;
    const next = await old.startAnother(this.scene);
    this.#clusters.push(next);
    if (what === 'ZooKeeper') {
      await old.cluster.stopZookeeper(1);
      const { zookeeperConnect, zookeeperServers } = next.cluster;
      this.#addresses = { zookeeperConnect, zookeeperServers, brokers: old.cluster.brokers };
      return;
    }
    await old.stop();
    this.#servers = next;
    this.#addresses = next.cluster;
    this.#load = new Load(next, this.draw, this.record);
  }

  /**
   * Points the members' proxies at the servers that are in use now. With a `shift`, each broker's address leads to a
   * different broker.
   */
  reroute(shift = 0): void {
    const { zookeeperServers, brokers } = this.#addresses;
    const shifted = [...brokers.slice(shift), ...brokers.slice(0, shift)];
    for (const { gateway } of this.live) gateway.leadTo([...zookeeperServers, ...shifted]);
  }

  async close(): Promise<void> {
    for (const member of this.#members) await member.close();
    for (const servers of this.#clusters) await servers.stop();
  }
}
