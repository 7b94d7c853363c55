import type { LocalSession } from '../../zookeeper/LocalSession';
import type { PartitionLog } from '../log/PartitionLog';
import type { Generation } from '../protocol/Generation';

/** A registered broker and the address that it advertises. */
export interface LiveBroker {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  /** The broker.rack setting, if the broker has one. */
  readonly rack?: string;
}

export interface PartitionState {
  readonly partition: number;
  /** The broker id of the leader, or -1 while no live replica can be elected. */
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  /** The partition's log. All replicas share this one object, so they always have the same messages. */
  readonly log: PartitionLog;
  /** The time of the last append to the log, or of its creation, in milliseconds since 1970. */
  readonly lastWriteMs: number;
  /**
   * Registers a listener that is called when the leader epoch changes, when the topic is deleted, and when a broker's
   * view of the topic is replaced (see BrokerView). Returns a function that removes the listener.
   */
  onLeaderChange(listener: () => void): () => void;
}

export interface TopicState {
  readonly name: string;
  /** The topic id, encoded as base64url. */
  readonly topicId: string;
  readonly config: ReadonlyMap<string, string>;
  /** The partitions of the topic, indexed by partition number. */
  readonly partitions: readonly PartitionState[];
  /** Returns an independent snapshot of the topic, including its logs. */
  copy(): TopicState;
  /** Makes the Fetch requests that wait for data from this topic check again whether they can be answered. */
  notify(): void;
}

/** The cluster state that brokers use to respond to requests. */
export interface KafkaState {
  readonly generation: Generation;
  readonly clusterId: string;
  /** The broker id of the controller, or -1 while there is no controller. */
  readonly controllerId: number;
  readonly liveBrokers: readonly LiveBroker[];
  readonly topics: ReadonlyMap<string, TopicState>;
  /**
   * Returns the value of a broker property such as "message.max.bytes", or the release's default if it is not set. The
   * value is always that of broker 1, whichever broker asks.
   */
  property(name: string): string;
  /**
   * Auto-creates a topic (see auto.create.topics.enable), and returns the error code for the response. The topic gets
   * num.partitions partitions, except that __consumer_offsets gets offsets.topic.num.partitions. The partition leaders
   * are elected shortly afterwards.
   *
   * The error code depends on the Kafka release that the embedded brokers imitate:
   * - Before Kafka 4, it is LEADER_NOT_AVAILABLE on success. Any other code says why the topic was not created.
   * - With Kafka 4, it is always UNKNOWN_TOPIC_OR_PARTITION, whether or not the topic was created.
   */
  autoCreate(topic: string): number;
  /** Returns an unused producer id from the block of 1000 ids that the broker has reserved. */
  nextProducerId(brokerId: number): number;
  /**
   * A broker's ZooKeeper session, whose paths are relative to the chroot. With Kafka 4, the session belongs to a
   * private ensemble that clients cannot see.
   */
  readonly zookeeper: LocalSession;
}
