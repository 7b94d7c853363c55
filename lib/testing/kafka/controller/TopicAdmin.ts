import type { RandomNumbers } from '../../util/RandomNumbers';
import type { KafkaState } from '../cluster/KafkaState';
import { creationResult, isTopicName, OFFSETS_TOPIC } from '../cluster/Topic';
import { uniqueId } from '../cluster/uniqueId';
import { readTopicNode, writeConfigNode, writeTopicNode } from './topicNodes';

type Assignment = readonly (readonly number[])[];
type AdministeredCluster = Pick<KafkaState, 'generation' | 'liveBrokers' | 'property' | 'zookeeper'> & {
  readonly brokers: readonly { readonly id: number }[];
};

const OFFSETS_CONFIG = {
  'segment.bytes': '104857600',
  'compression.type': 'producer',
  'cleanup.policy': 'compact',
};

/**
 * Creates topics and partitions by writing znodes, like Kafka's admin tools. The controller then reacts to those
 * znodes.
 */
export class TopicAdmin {
  readonly #cluster: AdministeredCluster;
  readonly #random: RandomNumbers;

  constructor(cluster: AdministeredCluster, random: RandomNumbers) {
    this.#cluster = cluster;
    this.#random = random;
  }

  /**
   * Creates a topic by writing its znodes.
   * @throws RangeError for an invalid name or assignment, or if the topic already exists
   */
  create(name: string, assignment: Assignment, config: Readonly<Record<string, string>>): void {
    if (!isTopicName(name, this.#cluster.generation)) {
      throw new RangeError(`Invalid topic name ${JSON.stringify(name)}`);
    }
    if (assignment.length === 0) throw new RangeError(`Topic ${name} needs at least one partition`);
    this.#checkAssignment(assignment);
    if (this.#exists(name)) throw new RangeError(`Topic ${name} exists already`);
    this.#write(name, assignment, config);
  }

  /**
   * Appends partitions to the assignment in a topic's znode.
   * @throws RangeError for an unknown topic and for unknown brokers
   */
  addPartitions(name: string, added: Assignment): void {
    this.#checkAssignment(added);
    const { zookeeper, generation } = this.#cluster;
    const data = zookeeper.get(`/brokers/topics/${name}`)?.data;
    const node = data === undefined ? null : readTopicNode(data);
    if (node === null) throw new RangeError(`Unknown topic ${name}`);
    const assignment = [...node.assignment, ...added];
    zookeeper.set(`/brokers/topics/${name}`, writeTopicNode(generation, { ...node, assignment }));
  }

  /**
   * Creates a topic with the default settings, and returns the error code for the response. See KafkaState.autoCreate.
   */
  autoCreate(name: string): number {
    const { liveBrokers, generation } = this.#cluster;
    if (this.#exists(name)) return creationResult(generation, true);
    const isForOffsets = name === OFFSETS_TOPIC;
    const partitions = Number(
      this.#cluster.property(isForOffsets ? 'offsets.topic.num.partitions' : 'num.partitions'),
    );
    const replicas = isForOffsets
      ? Math.min(liveBrokers.length, Number(this.#cluster.property('offsets.topic.replication.factor')))
      : Number(this.#cluster.property('default.replication.factor'));
    if (replicas > liveBrokers.length || liveBrokers.length === 0) return creationResult(generation, false);
    const ids = liveBrokers.map(({ id }) => id);
    const assignment = assignReplicas(ids, partitions, replicas, this.#random);
    this.#write(name, assignment, isForOffsets ? OFFSETS_CONFIG : {});
    return creationResult(generation, true);
  }

  #exists(name: string): boolean {
    return this.#cluster.zookeeper.get(`/brokers/topics/${name}`) !== null;
  }

  #write(name: string, assignment: Assignment, config: Readonly<Record<string, string>>): void {
    const { zookeeper, generation } = this.#cluster;
    const path = `/config/topics/${name}`;
    // The topic's config znode may already exist, left behind by a deleted topic of the same name.
    if (zookeeper.get(path) === null) zookeeper.create(path, writeConfigNode(config));
    else zookeeper.set(path, writeConfigNode(config));
    const topicId = uniqueId();
    zookeeper.create(`/brokers/topics/${name}`, writeTopicNode(generation, { assignment, topicId }));
  }

  #checkAssignment(assignment: Assignment): void {
    const known = this.#cluster.brokers.map(({ id }) => id);
    for (const replicas of assignment) {
      if (replicas.length === 0) throw new RangeError('A partition needs at least one replica');
      if (new Set(replicas).size < replicas.length) {
        throw new RangeError(`A partition cannot have two replicas on one broker: ${replicas.join(', ')}`);
      }
      const unknown = replicas.find((id) => !known.includes(id));
      if (unknown !== undefined) {
        throw new RangeError(`Unknown broker ${unknown}. Brokers: ${known.join(', ')}`);
      }
    }
  }
}

/**
 * Assigns replicas to partitions with the algorithm that Kafka uses for auto-created topics.
 *
 * The partition leaders are taken round-robin from `brokers`, starting at a random position. The followers of a
 * partition are consecutive brokers that start some distance after its leader in that list. Each time the leaders wrap
 * around to the starting position, the distance grows by one. This way, a leader does not always get the same
 * followers.
 *
 * @param brokers - the broker ids; there must be at least `replicas` of them
 */
export function assignReplicas(
  brokers: readonly number[],
  partitions: number,
  replicas: number,
  random: RandomNumbers,
): number[][] {
  const count = brokers.length;
  const start = Math.floor(random.between(0, count));
  const firstShift = Math.floor(random.between(0, count));
  return Array.from({ length: partitions }, (_, partition) => {
    const leader = (partition + start) % count;
    const shift = firstShift + Math.floor(partition / count);
    return Array.from({ length: replicas }, (_, replica) => {
      const distance = replica === 0 ? 0 : 1 + ((shift + replica - 1) % (count - 1));
      return brokers[(leader + distance) % count] ?? -1;
    });
  });
}
