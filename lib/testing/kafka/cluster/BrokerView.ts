import type { LocalSession } from '../../zookeeper/LocalSession';
import { type Generation, isSince } from '../protocol/Generation';
import type { KafkaState, LiveBroker, TopicState } from './KafkaState';
import { creationResult } from './Topic';

/** What a broker learns from the controller. */
type Metadata = Pick<KafkaState, 'controllerId' | 'liveBrokers' | 'topics'>;

const NO_CONTROLLER = -1;

/** The cluster as one broker sees it: as it is, unless the broker's metadata is frozen or cleared. */
export class BrokerView implements KafkaState {
  readonly #cluster: KafkaState;
  /** Null while the broker is up to date. */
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

  /** A broker that does not hear from the controller creates nothing. */
  autoCreate(topic: string): number {
    if (this.#own === null) return this.#cluster.autoCreate(topic);
    // Older brokers look for other brokers in ZooKeeper, not in their metadata.
    return creationResult(this.generation, this.liveBrokers.length > 0 || !isSince(this.generation, '3.9'));
  }

  /** Keeps the metadata and the logs as they are now. */
  freeze(): void {
    const { controllerId, liveBrokers, topics } = this;
    const copies = new Map([...topics].map(([name, topic]) => [name, topic.copy()]));
    this.#replace({ controllerId, liveBrokers, topics: copies });
  }

  /** Forgets all topics, and the brokers unless `keepBrokers`. */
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

  /** Wakes the requests that wait for partitions of the previous view. */
  #replace(own: Metadata | null): void {
    const before = this.topics;
    this.#own = own;
    for (const topic of before.values()) topic.notify();
  }
}
