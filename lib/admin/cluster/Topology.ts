import { inOrderToTry } from '../../cluster/metadataFromAnyOf';
import { ConnectorError } from '../../common/errors';
import { excerpt } from '../../common/excerpt';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import { knownBroker, type BrokerEndpoint, type BrokerVersions } from '../../kafka/connection/brokerVersions';
import { firstToConnect } from '../../kafka/connection/firstToConnect';
import {
  mayCreateTopics,
  metadataRequest,
  type BrokerAddress,
  type ClusterMetadata,
} from '../../kafka/protocol/metadata';
import type { BrokerPool } from './BrokerPool';

/** If a broker has not responded after this time, the next one is asked in parallel. */
const HEAD_START_MS = 300;
/** The registration of a broker that responds to ApiVersions. */
const NEGOTIATING_REGISTRATION = 3;

/** The brokers, topics and leaders of a cluster at one moment. */
export class Topology {
  /** The broker that has sent the metadata, and its versions. */
  readonly contact: BrokerEndpoint;
  readonly versions: BrokerVersions;
  /** By id. */
  readonly #brokers: ReadonlyMap<number, BrokerEndpoint>;
  /** The ids of the leaders, by topic and partition. */
  readonly #leaders: ReadonlyMap<string, ReadonlyMap<number, number>>;

  private constructor(
    contact: BrokerEndpoint,
    versions: BrokerVersions,
    metadata: ClusterMetadata,
    known: readonly BrokerEndpoint[],
  ) {
    this.contact = contact;
    this.versions = versions;
    // If this broker runs 0.11 or later, do not mistake a slow or silent one in its cluster for Kafka 0.9.
    const age = !mayCreateTopics(versions) && { registrationVersion: NEGOTIATING_REGISTRATION };
    this.#brokers = new Map(metadata.brokers.map((one) => [one.id, { ...knownBroker(one, known), ...age }]));
    this.#leaders = new Map(
      metadata.topics.map(({ name, partitions }) => [
        name,
        new Map(partitions.map(({ id, leader }) => [id, leader])),
      ]),
    );
  }

  /** Requests all topics, because brokers may create one that a request names. */
  static read(pool: BrokerPool, known: readonly BrokerEndpoint[]): Promise<Topology> {
    return firstToConnect({
      among: inOrderToTry(known),
      headStartMs: HEAD_START_MS,
      discard: () => undefined,
      attempt: async (broker: BrokerEndpoint) => {
        const metadata = await pool.request(broker, () => metadataRequest('all'));
        return new Topology(broker, await pool.versionsOf(broker), metadata, known);
      },
    });
  }

  get brokers(): BrokerEndpoint[] {
    return [...this.#brokers.values()];
  }

  get topics(): string[] {
    return [...this.#leaders.keys()];
  }

  /** The same object for each mention of a broker in the metadata. */
  broker(address: BrokerAddress): BrokerEndpoint {
    return this.#brokers.get(address.id) ?? knownBroker(address, [this.contact]);
  }

  /** Ascending; none for an unknown topic. */
  partitionsOf(topic: string): TopicPartition[] {
    const ids = [...(this.#leaders.get(topic)?.keys() ?? [])].sort((a, b) => a - b);
    return ids.map((partition) => ({ topic, partition }));
  }

  has({ topic, partition }: TopicPartition): boolean {
    return this.#leaders.get(topic)?.has(partition) === true;
  }

  hasTopic(topic: string): boolean {
    return this.has({ topic, partition: 0 });
  }

  leaderOf(at: TopicPartition): BrokerEndpoint | ConnectorError {
    const { topic, partition } = at;
    const leaders = this.#leaders.get(topic);
    if (leaders === undefined) return unknownTopic(topic);
    const id = leaders.get(partition);
    if (id === undefined) {
      const text = `${keyOf(at)} does not exist: the topic has the partitions 0 to ${leaders.size - 1}`;
      return new ConnectorError('BROKER_ERROR', text, { topic, partition });
    }
    return (
      this.#brokers.get(id) ??
      new ConnectorError('BROKER_UNREACHABLE', `${keyOf(at)} has no leader`, { topic, partition })
    );
  }
}

export function unknownTopic(topic: string): ConnectorError {
  const text = `topic ${excerpt(topic)} does not exist, or the client needs Describe permission for it`;
  return new ConnectorError('BROKER_ERROR', text, { topic });
}
