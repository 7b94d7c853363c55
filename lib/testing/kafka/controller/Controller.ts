import type { TreeChange } from '../../zookeeper/database/ChangeFeed';
import type { LocalSession } from '../../zookeeper/LocalSession';
import type { LiveBroker } from '../cluster/KafkaState';
import type { Leadership, Partition } from '../cluster/Partition';
import type { Topic } from '../cluster/Topic';
import type { Generation } from '../protocol/Generation';
import { nextControllerEpoch, readRegistration, storeFeatures } from './brokerNodes';
import { type ElectionRules, firstLeadership, withoutDead, withReturned } from './leaderElection';
import { TopicDeletions } from './TopicDeletions';
import {
  readConfigNode,
  readPartitionList,
  readStateNode,
  readTopicNode,
  writeStateNode,
  writeTopicNode,
} from './topicNodes';

/** The parts of the cluster state that the controller reads and updates. */
export interface ControlledCluster {
  readonly generation: Generation;
  readonly topics: Map<string, Topic>;
  property(name: string): string;
  /** Creates a Topic object without partitions. If `topicId` is null, a new id is generated. */
  makeTopic(name: string, topicId: string | null, config: ReadonlyMap<string, string>): Topic;
  /** Removes a topic from the metadata that clients see. Its znodes are not touched. */
  dropTopic(name: string): void;
  setLiveBrokers(brokers: readonly LiveBroker[]): void;
  /** Called when the controller fails to process a change. The controller then continues with the other changes. */
  onInternalError(error: unknown): void;
}

interface Registered {
  readonly broker: LiveBroker;
  /** The zxid that created the broker's registration znode. A new value means that the broker has re-registered. */
  readonly czxid: bigint;
}

const TOPICS = '/brokers/topics';
const PREFERRED_ELECTION = '/admin/preferred_replica_election';

/**
 * The Kafka controller, which elects the partition leaders. It works like a real ZooKeeper-based controller: it watches
 * znodes, reacts to changes by any client, and writes the election results back to ZooKeeper.
 */
export class Controller {
  readonly brokerId: number;
  readonly #session: LocalSession;
  readonly #cluster: ControlledCluster;
  readonly #deletions: TopicDeletions;
  readonly #epoch: number;
  readonly #unsubscribe: () => void;
  #registered: ReadonlyMap<number, Registered> = new Map();
  /** The topics whose znodes have changed, and whose changes `catchUp` has not processed yet. */
  readonly #changedTopics = new Set<string>();
  #areBrokersChanged = true;
  #isAdminChanged = true;

  /** @param onWork - called when a relevant znode has changed, so that the caller can schedule `catchUp` */
  constructor(brokerId: number, session: LocalSession, cluster: ControlledCluster, onWork: () => void) {
    this.brokerId = brokerId;
    this.#session = session;
    this.#cluster = cluster;
    this.#deletions = new TopicDeletions(session, cluster);
    this.#epoch = nextControllerEpoch(session, cluster.generation);
    storeFeatures(session, cluster.generation);
    for (const name of [...(session.children(TOPICS) ?? []), ...cluster.topics.keys()])
      this.#changedTopics.add(name);
    this.#unsubscribe = session.onChange((change) => {
      if (this.#isRelevant(change)) onWork();
    });
  }

  get isActive(): boolean {
    return this.#session.isOpen;
  }

  stop(): void {
    this.#unsubscribe();
  }

  /** Processes all pending znode changes. An error in one topic does not hold up the other topics. */
  catchUp(): void {
    while (this.#areBrokersChanged || this.#isAdminChanged || this.#changedTopics.size > 0) {
      if (this.#areBrokersChanged) this.#attempt(() => this.#followBrokers());
      if (this.#isAdminChanged) this.#attempt(() => this.#followAdmin());
      const changed = [...this.#changedTopics];
      this.#changedTopics.clear();
      for (const name of changed) this.#attempt(() => this.#followTopic(name));
    }
  }

  /** Deletes a topic immediately, even if delete.topic.enable is false or a broker with a replica is stopped. */
  deleteTopic(name: string): void {
    if (!this.#cluster.topics.has(name)) throw new RangeError(`Unknown topic ${name}`);
    this.#deletions.force(name);
  }

  /**
   * Makes the given broker the leader of a partition.
   * @throws RangeError if the broker is not a live in-sync replica
   */
  moveLeader(topic: Topic, partition: Partition, brokerId: number): void {
    const { leadership } = partition;
    if (leadership?.isr.includes(brokerId) !== true || !this.#registered.has(brokerId)) {
      const able = partition.isr.filter((id) => this.#registered.has(id)).join(', ');
      throw new RangeError(
        `Broker ${brokerId} cannot lead partition ${partition.partition} of topic ${topic.name}. ` +
          `In-sync replicas: ${able || 'none'}`,
      );
    }
    if (leadership.leader === brokerId) return;
    this.#decide(topic, partition, {
      ...leadership,
      leader: brokerId,
      leaderEpoch: leadership.leaderEpoch + 1,
    });
  }

  /**
   * Makes the given broker the leader of a partition and truncates the log at `endOffset`. The other replicas follow
   * the new leader, so the messages from that offset on are lost.
   * @throws RangeError if the broker has no replica of the partition, or is not registered
   */
  electUncleanLeader(topic: Topic, partition: Partition, brokerId: number, endOffset: number): void {
    const able = partition.replicas.filter((id) => this.#registered.has(id));
    if (!able.includes(brokerId)) {
      throw new RangeError(
        `Broker ${brokerId} cannot lead partition ${partition.partition} of topic ${topic.name}. ` +
          `Running replicas: ${able.join(', ') || 'none'}`,
      );
    }
    partition.log.truncate(endOffset);
    this.#decide(topic, partition, {
      leader: brokerId,
      leaderEpoch: partition.leaderEpoch + 1,
      isr: [brokerId],
    });
    this.#electLeaders(topic);
  }

  #attempt(act: () => void): void {
    try {
      act();
    } catch (error) {
      this.#cluster.onInternalError(error);
    }
  }

  /**
   * Returns true if a znode change concerns the controller. If so, this method also notes what has changed: the
   * brokers, a topic, or the requests under /admin. `catchUp` processes the noted changes later.
   */
  #isRelevant({ path }: TreeChange): boolean {
    const [, root, kind, name, ...below] = path.split('/');
    if (root === 'brokers' && kind === 'ids') this.#areBrokersChanged = true;
    else if (root === 'brokers' && kind === 'topics' && name !== undefined && below.length === 0) {
      this.#changedTopics.add(name);
    } else if (root === 'config' && kind === 'topics' && name !== undefined) this.#changedTopics.add(name);
    else if (root === 'admin') this.#isAdminChanged = true;
    else return false;
    return true;
  }

  #followBrokers(): void {
    this.#areBrokersChanged = false;
    const before = this.#registered;
    const now = this.#readBrokers();
    const stayed = new Map([...now].filter(([id, { czxid }]) => (before.get(id)?.czxid ?? czxid) === czxid));
    // If a broker's registration znode was recreated, the broker has been down, however briefly. It must therefore lose
    // the leadership of its partitions. So first elect the partition leaders without such brokers, and then run the
    // election again with all registered brokers.
    if (stayed.size < now.size) this.#setRegistered(stayed);
    this.#setRegistered(now);
    this.#deletions.finish(new Set(now.keys()));
  }

  #readBrokers(): ReadonlyMap<number, Registered> {
    const registered = new Map<number, Registered>();
    for (const name of this.#session.children('/brokers/ids') ?? []) {
      const node = this.#session.get(`/brokers/ids/${name}`);
      const broker = node === null ? null : readRegistration(Number(name), node.data);
      if (node !== null && broker !== null) registered.set(broker.id, { broker, czxid: node.czxid });
    }
    return registered;
  }

  #setRegistered(registered: ReadonlyMap<number, Registered>): void {
    this.#registered = registered;
    const brokers = [...registered.values()].map(({ broker }) => broker).sort((a, b) => a.id - b.id);
    this.#cluster.setLiveBrokers(brokers);
    for (const topic of this.#cluster.topics.values()) this.#attempt(() => this.#electLeaders(topic));
  }

  #followAdmin(): void {
    this.#isAdminChanged = false;
    this.#deletions.take(new Set(this.#registered.keys()));
    const election = this.#session.get(PREFERRED_ELECTION);
    if (election === null) return;
    for (const { topic: name, partition: number } of readPartitionList(election.data)) {
      const topic = this.#cluster.topics.get(name);
      const partition = topic?.partitions[number];
      const [preferred] = partition?.replicas ?? [];
      if (topic === undefined || partition === undefined || preferred === undefined) continue;
      if (partition.isr.includes(preferred) && this.#registered.has(preferred)) {
        this.moveLeader(topic, partition, preferred);
      }
    }
    this.#session.delete(PREFERRED_ELECTION);
  }

  #followTopic(name: string): void {
    if (this.#deletions.has(name)) return;
    const path = `${TOPICS}/${name}`;
    const data = this.#session.get(path)?.data;
    const node = data === undefined ? null : readTopicNode(data);
    const known = this.#cluster.topics.get(name);
    if (node === null) {
      if (known !== undefined) this.#cluster.dropTopic(name);
      return;
    }
    const config = readConfigNode(this.#session.get(`/config/topics/${name}`)?.data);
    const topic = known ?? this.#cluster.makeTopic(name, node.topicId, config);
    this.#cluster.topics.set(name, topic);
    topic.configure(config);
    topic.assign(node.assignment);
    if (this.#cluster.generation === '3.9' && node.topicId === null) {
      this.#session.set(path, writeTopicNode('3.9', { ...node, topicId: topic.topicId }));
    }
    this.#electLeaders(topic);
  }

  /** Updates the leader and in-sync replicas of each partition of a topic to match the live brokers. */
  #electLeaders(topic: Topic): void {
    const live = new Set(this.#registered.keys());
    const keepsEpoch = this.#cluster.generation === '4';
    const rules = { live, keepsEpoch, isUncleanAllowed: this.#isUncleanAllowed(topic) };
    for (const partition of topic.partitions) this.#electLeader(topic, partition, rules);
  }

  #electLeader(topic: Topic, partition: Partition, rules: ElectionRules): void {
    const stored = partition.leadership ?? this.#readState(topic, partition);
    const before = stored ?? firstLeadership(partition, rules.live);
    if (before === null) return;
    if (stored === null) this.#decide(topic, partition, before);
    else if (partition.leadership === null) partition.decide(stored);
    const led = withoutDead(partition, before, rules);
    if (led !== before) this.#decide(topic, partition, led);
    const whole = withReturned(partition, led, rules.live);
    if (whole !== led) this.#decide(topic, partition, whole);
  }

  #isUncleanAllowed(topic: Topic): boolean {
    const name = 'unclean.leader.election.enable';
    return (topic.config.get(name) ?? this.#cluster.property(name)) === 'true';
  }

  #readState(topic: Topic, { partition }: Partition): Leadership | null {
    const node = this.#session.get(statePath(topic, partition));
    return node === null ? null : readStateNode(node.data);
  }

  #decide(topic: Topic, partition: Partition, leadership: Leadership): void {
    const path = statePath(topic, partition.partition);
    const data = writeStateNode(this.#epoch, leadership);
    if (this.#session.get(path) === null) {
      this.#session.mkdirp(path.slice(0, path.lastIndexOf('/')));
      this.#session.create(path, data);
    } else this.#session.set(path, data);
    partition.decide(leadership);
  }
}

function statePath({ name }: Topic, partition: number): string {
  return `${TOPICS}/${name}/partitions/${partition}/state`;
}
