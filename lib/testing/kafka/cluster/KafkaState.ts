import type { LocalSession } from '../../zookeeper/LocalSession';
import type { PartitionLog } from '../log/PartitionLog';
import type { Generation } from '../protocol/Generation';

/** A broker that is registered, with the address that it advertises. */
export interface LiveBroker {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  /** broker.rack, if it is set. */
  readonly rack?: string;
}

export interface PartitionState {
  readonly partition: number;
  /** -1 while no replica is alive. */
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  /** Shared by all replicas, so they never differ. */
  readonly log: PartitionLog;
  /** When the log was created or last appended to. */
  readonly lastWriteMs: number;
  /** Calls the listener when the leader changes or the topic is deleted, until the returned function is called. */
  onLeaderChange(listener: () => void): () => void;
}

export interface TopicState {
  readonly name: string;
  /** In base64url. */
  readonly topicId: string;
  readonly config: ReadonlyMap<string, string>;
  /** Partition n is at index n. */
  readonly partitions: readonly PartitionState[];
  /** The topic as it is now. Later changes of one do not reach the other. */
  copy(): TopicState;
  /** Wakes requests that wait for one of the partitions. */
  notify(): void;
}

/** What the brokers of an embedded cluster know. */
export interface KafkaState {
  readonly generation: Generation;
  readonly clusterId: string;
  /** -1 while there is none. */
  readonly controllerId: number;
  readonly liveBrokers: readonly LiveBroker[];
  readonly topics: ReadonlyMap<string, TopicState>;
  /** A property of server.properties, such as "message.max.bytes"; the release's default if it was not set. */
  property(name: string): string;
  /**
   * Creates a topic as auto.create.topics.enable does: with num.partitions partitions, __consumer_offsets with
   * offsets.topic.num.partitions. Leaders are elected shortly afterwards.
   * Returns LEADER_NOT_AVAILABLE, or the error code that says why the topic is not created. Kafka 4 always returns
   * UNKNOWN_TOPIC_OR_PARTITION.
   */
  autoCreate(topic: string): number;
  /** An unused producer id, from the block of 1000 that the broker has reserved. */
  nextProducerId(brokerId: number): number;
  /** The brokers' own session, below the chroot. In Kafka 4, its tree is not the one that clients see. */
  readonly zookeeper: LocalSession;
}
