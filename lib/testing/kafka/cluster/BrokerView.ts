import type { LocalSession } from '../../zookeeper/LocalSession';
import { type Generation, isSince } from '../protocol/Generation';
import type { KafkaState, LiveBroker, TopicState } from './KafkaState';
import { creationResult } from './Topic';

/** What a broker learns from the controller. */
type Metadata = Pick<KafkaState, 'controllerId' | 'liveBrokers' | 'topics'>;

const NO_CONTROLLER = -1;

/**
 * One broker's view of the cluster. Normally this is the live cluster state. A test can replace it with a snapshot
 * (`freeze`) or with empty metadata (`clear`).
 */
export class BrokerView implements KafkaState {
  readonly #cluster: KafkaState;
  /**
   * The metadata that this broker serves after a test has called `freeze` or `clear`. Null while the broker serves the
   * live cluster state.
   */
  #own: Metadata | null = null;

  constructor(cluster: KafkaState) {
    this.#cluster = cluster;
  }

  get generation(): Generation {
    return this.#cluster.generation;
  }

  get clusterId(): string {
    return this.#cluster.clusterId;
  }

  get zookeeper(): LocalSession {
    return this.#cluster.zookeeper;
  }

  get controllerId(): number {
    return this.#metadata.controllerId;
  }

  get liveBrokers(): readonly LiveBroker[] {
    return this.#metadata.liveBrokers;
  }

  get topics(): ReadonlyMap<string, TopicState> {
    return this.#metadata.topics;
  }

  property(name: string): string {
    return this.#cluster.property(name);
  }

  nextProducerId(brokerId: number): number {
    return this.#cluster.nextProducerId(brokerId);
  }

  /**
   * Auto-creates a topic, and returns the error code for the response. If a test has called `freeze` or `clear` on this
   * view, the topic is not created, but an error code is returned all the same.
   */
  autoCreate(topic: string): number {
    if (this.#own === null) return this.#cluster.autoCreate(topic);
    // The error code depends on whether this broker can find live brokers to host the topic. From Kafka 3.9 on, a
    // broker looks for them in its own metadata. Older brokers look in ZooKeeper, so they always find some.
    return creationResult(this.generation, this.liveBrokers.length > 0 || !isSince(this.generation, '3.9'));
  }

  /** Takes a snapshot of the metadata and the logs. The broker serves that snapshot from now on. */
  freeze(): void {
    const { controllerId, liveBrokers, topics } = this;
    const copies = new Map([...topics].map(([name, topic]) => [name, topic.copy()]));
    this.#replace({ controllerId, liveBrokers, topics: copies });
  }

  /** Forgets all topics, and also the list of brokers unless `keepBrokers` is true. */
  clear(keepBrokers: boolean): void {
    const { controllerId, liveBrokers } = keepBrokers
      ? this
      : { controllerId: NO_CONTROLLER, liveBrokers: [] };
    this.#replace({ controllerId, liveBrokers, topics: new Map() });
  }

  catchUp(): void {
    if (this.#own !== null) this.#replace(null);
  }

  get #metadata(): Metadata {
    return this.#own ?? this.#cluster;
  }

  /**
   * Replaces the broker's metadata. Pending Fetch requests may be waiting for data from partitions of the old metadata,
   * so this method makes them check whether they can be answered with the new metadata.
   */
  #replace(own: Metadata | null): void {
    const before = this.topics;
    this.#own = own;
    for (const topic of before.values()) topic.notify();
  }
}
