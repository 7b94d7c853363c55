import { ConnectorError } from '../common/errors';
import type { Context } from '../config/Context';
import type { BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { NONE, TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION } from '../kafka/protocol/errorCodes';
import { errorName } from '../kafka/protocol/errorNames';
import { mayCreateTopics, type ClusterMetadata, type TopicMetadata } from '../kafka/protocol/metadata';
import { bootstrapBrokers } from './bootstrapBrokers';
import type { Cluster, ExistingTopic } from './Cluster';
import { connectionErrors } from './connectionErrors';
import { metadataFromAnyOf, type Connect } from './metadataFromAnyOf';

/** The cluster as its brokers describe it, without ZooKeeper. */
export class BrokerView implements Cluster {
  readonly connect: Connect;
  readonly #context: Context;
  /** `bootstrap.servers` */
  readonly #bootstrap: readonly BrokerEndpoint[];
  /** The brokers in the last metadata, so that this client finds the cluster when no bootstrap server is left. */
  #known: readonly BrokerEndpoint[] = [];

  constructor(context: Context, connect: Connect) {
    this.#context = context;
    this.#bootstrap = bootstrapBrokers(context.config);
    this.connect = connect;
  }

  brokers(): Promise<readonly BrokerEndpoint[]> {
    return Promise.resolve([...this.#bootstrap, ...this.#known]);
  }

  /** The brokers do not tell whether a topic is being deleted, so metadata requests must not recreate it. */
  existingTopics(topics: Iterable<string>): Promise<readonly ExistingTopic[]> {
    return Promise.resolve(Array.from(topics, (name) => ({ name, isToBeDeleted: false, isAssumed: true })));
  }

  /** Rejects if none of the brokers accepts this client: with BROKER_ERROR if the refusal is permanent. */
  async assertServed(): Promise<void> {
    const { signal } = this.#context;
    const failures = await connectionErrors(await this.brokers(), this.connect, signal);
    if (failures.length === 0) return;
    const refusal = failures.find(({ code }) => code === 'BROKER_ERROR');
    throw new ConnectorError(
      refusal?.code ?? 'BROKER_UNREACHABLE',
      `none of bootstrap.servers accepts this client: ${failures.map(({ message }) => message).join('; ')}`,
      { cause: refusal ?? failures[0] },
    );
  }

  /** The names of all topics. */
  async topics(): Promise<readonly string[]> {
    const { topics } = await this.#metadata('all');
    return topics.map(({ name }) => name);
  }

  /** The partitions of each topic, ascending; none for a topic that does not exist, or why they cannot be known. */
  async partitionsOf(
    topics: Iterable<string>,
  ): Promise<ReadonlyMap<string, readonly number[] | ConnectorError>> {
    const partitions = new Map<string, readonly number[] | ConnectorError>();
    for (const topic of topics) partitions.set(topic, []);
    if (partitions.size === 0) return partitions;
    const metadata = await this.#metadata([...partitions.keys()]);
    for (const topic of metadata.topics)
      if (partitions.has(topic.name)) partitions.set(topic.name, partitionIdsOf(topic));
    return partitions;
  }

  async #metadata(topics: readonly string[] | 'all'): Promise<ClusterMetadata> {
    const { signal } = this.#context;
    const metadata = await metadataFromAnyOf(
      await this.brokers(),
      (versions) => (mayCreateTopics(versions) ? 'all' : topics),
      this.connect,
      signal,
    );
    const [bootstrap] = this.#bootstrap;
    const registrationVersion = bootstrap?.registrationVersion;
    this.#known = metadata.brokers.map((broker) => ({
      ...broker,
      ...(registrationVersion !== undefined && { registrationVersion }),
    }));
    return metadata;
  }
}

/** The partitions of a topic, ascending; none if it does not exist, or the reason why they are unknown. */
export function partitionIdsOf({
  name,
  errorCode,
  partitions,
}: TopicMetadata): readonly number[] | ConnectorError {
  if (errorCode === NONE || errorCode === UNKNOWN_TOPIC_OR_PARTITION) {
    return partitions.map(({ id }) => id).sort((a, b) => a - b);
  }
  const isRefused = errorCode === TOPIC_AUTHORIZATION_FAILED;
  const text =
    `the brokers responded with ${errorName(errorCode)} when asked for the partitions of topic "${name}"` +
    (isRefused ? ': the client needs Describe and Read permission for it' : '');
  return new ConnectorError(isRefused ? 'BROKER_ERROR' : 'BROKER_UNREACHABLE', text, {
    topic: name,
    brokerCode: errorCode,
  });
}
