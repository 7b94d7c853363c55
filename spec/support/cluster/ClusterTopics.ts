import { waitFor } from '../waitFor';
import type { BrokerAddress } from './clusterFiles';
import type { TestCluster, TopicOptions } from './TestCluster';
import { isTopicUnknown, roundRobin, whatTopicLacks, writeMorePartitions, writeTopic } from './topics';

const LIMIT_MS = 90_000;

/** The cluster whose topics `ClusterTopics` manages. */
interface TopicPlace {
  readonly cluster: Pick<TestCluster, 'brokers' | 'zookeeper'>;
  /** Returns the brokers that are currently running. */
  readonly runningBrokers: () => readonly BrokerAddress[];
  /** Returns the cluster's log, for the error message when a wait times out. */
  readonly log?: () => string;
}

/**
 * Creates and deletes topics by writing znodes, as Kafka's own tools did before 2.2. Each method waits until the
 * running brokers have applied the change.
 */
export class ClusterTopics {
  readonly #place: TopicPlace;

  constructor(place: TopicPlace) {
    this.#place = place;
  }

  /** Creates a topic, and resolves when all its partitions can be written to and read. */
  async create(topic: string, options: TopicOptions): Promise<void> {
    const { cluster } = this.#place;
    const { partitions = 1, replicas = 1, config = {} } = options;
    const assignment = options.assignment ?? roundRobin(partitions, cluster.brokers.length, replicas);
    await using zookeeper = await cluster.zookeeper();
    await writeTopic(zookeeper, topic, [...assignment], config);
    await this.#untilReady(topic, assignment.length);
  }

  /** Grows the topic to `total` partitions, and resolves when they can be written to and read. */
  async extend(topic: string, total: number): Promise<void> {
    const { cluster } = this.#place;
    await using zookeeper = await cluster.zookeeper();
    await writeMorePartitions(zookeeper, topic, total, cluster.brokers.length);
    await this.#untilReady(topic, total);
  }

  /** Deletes a topic, and resolves when it is gone from ZooKeeper and from the metadata of all running brokers. */
  async remove(topic: string): Promise<void> {
    await using zookeeper = await this.#place.cluster.zookeeper();
    await zookeeper.create(`/admin/delete_topics/${topic}`);
    await this.#wait(`deletion of topic ${topic}`, async () => {
      if (await zookeeper.exists(`/admin/delete_topics/${topic}`)) return false;
      if (await zookeeper.exists(`/brokers/topics/${topic}`)) return false;
      const brokers = this.#place.runningBrokers();
      const unknown = await Promise.all(brokers.map((broker) => isTopicUnknown(broker, topic)));
      return unknown.every(Boolean);
    });
  }

  async #untilReady(topic: string, partitions: number): Promise<void> {
    await this.#wait(`topic ${topic} with ${partitions} partitions`, async () => {
      const lack = await whatTopicLacks(this.#place.runningBrokers(), topic, partitions);
      if (lack !== null) throw new Error(lack);
      return true;
    });
  }

  async #wait(description: string, condition: () => Promise<boolean>): Promise<void> {
    await waitFor(condition, { timeoutMs: LIMIT_MS, description, details: () => this.#place.log?.() ?? '' });
  }
}
