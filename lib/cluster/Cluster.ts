import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import { knownBroker, type BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION } from '../kafka/protocol/errorCodes';
import { mayCreateTopics, type PartitionMetadata } from '../kafka/protocol/metadata';
import { metadataFromAnyOf, type Connect } from './metadataFromAnyOf';

/** A topic that has a node in ZooKeeper. */
export interface ExistingTopic {
  readonly name: string;
  /**
   * Whether its deletion was requested. The topic continues to exist if the brokers do not delete topics
   * (`delete.topic.enable`).
   */
  readonly isToBeDeleted: boolean;
  /** True if nobody has confirmed that it exists. */
  readonly isAssumed?: boolean;
}

/** What the fetchers need to know about the cluster. */
export interface Cluster {
  /** The brokers that can be used. */
  brokers(): Promise<readonly BrokerEndpoint[]>;
  /**
   * The topics that exist. Only these are requested from brokers, because a broker may create a topic when it is asked
   * for it.
   */
  existingTopics(topics: ReadonlySet<string>): Promise<readonly ExistingTopic[]>;
  readonly connect: Connect;
}

export interface FoundLeaders<P> {
  /** The leader of each partition, or why it cannot be read at the moment. */
  readonly leaders: ReadonlyMap<P, BrokerEndpoint | ConnectorError>;
  /** The brokers of the cluster; none if no broker was asked. */
  readonly brokers: readonly BrokerEndpoint[];
}

/** Looks up the leaders of partitions. */
export async function findLeaders<P extends TopicPartition>(
  cluster: Cluster,
  partitions: readonly P[],
  signal: AbortSignal,
): Promise<FoundLeaders<P>> {
  const existing = await cluster.existingTopics(new Set(partitions.map(({ topic }) => topic)));
  if (existing.length === 0) {
    return { leaders: new Map(partitions.map((at) => [at, notInZookeeper(at)])), brokers: [] };
  }
  const names = existing.map(({ name }) => name);
  // A request for a topic that is just being deleted could create it again.
  const mayBeGoing = existing.some((topic) => topic.isToBeDeleted || topic.isAssumed === true);
  const registered = await cluster.brokers();
  const metadata = await metadataFromAnyOf(
    registered,
    (versions) => (mayBeGoing && mayCreateTopics(versions) ? 'all' : names),
    cluster.connect,
    signal,
  );
  const brokers = metadata.brokers.map((address) => knownBroker(address, registered));
  const inZookeeper = new Map(existing.map((topic) => [topic.name, topic]));
  const atBrokers = new Map(metadata.topics.map((topic) => [topic.name, topic]));
  const partitionsAtBrokers = new Map(
    metadata.topics.flatMap(({ name, partitions: found }) =>
      found.map((one) => [keyOf({ topic: name, partition: one.id }), one] as const),
    ),
  );
  const leaderOf = (at: P): BrokerEndpoint | ConnectorError => {
    const known = inZookeeper.get(at.topic);
    if (known === undefined) return notInZookeeper(at);
    const found = partitionsAtBrokers.get(keyOf(at));
    const leader = found?.leader;
    return (
      brokers.find(({ id }) => id === leader) ??
      withoutLeader(at, atBrokers.get(at.topic)?.errorCode, found, known)
    );
  };
  return { leaders: new Map(partitions.map((at) => [at, leaderOf(at)])), brokers };
}

function notInZookeeper({ topic, partition }: TopicPartition): ConnectorError {
  const text = `topic "${topic}" is no longer in ZooKeeper, so no broker is asked for ${topic}/${partition}`;
  return new ConnectorError('BROKER_UNREACHABLE', text, { topic, partition });
}

/**
 * @param topicError - the brokers' error code for the topic
 * @param found - what the brokers return for the partition
 */
function withoutLeader(
  { topic, partition }: TopicPartition,
  topicError: number | undefined,
  found: PartitionMetadata | undefined,
  { isToBeDeleted, isAssumed = false }: ExistingTopic,
): ConnectorError {
  const context = { topic, partition };
  if (topicError === TOPIC_AUTHORIZATION_FAILED) {
    const text = `topic "${topic}" cannot be read (TOPIC_AUTHORIZATION_FAILED): the client needs Describe and Read permission for it`;
    return new ConnectorError('BROKER_ERROR', text, { ...context, brokerCode: topicError });
  }
  if (found !== undefined) {
    const replicas = found.replicas.length === 0 ? '' : ` (${found.replicas.join(', ')})`;
    const text =
      `${topic}/${partition} has no leader: start the brokers with its replicas${replicas}, ` +
      'or check their logs for the reason why none of them can become leader';
    return new ConnectorError('BROKER_UNREACHABLE', text, { ...context, brokerCode: found.errorCode });
  }
  const why = isToBeDeleted
    ? 'its deletion was requested and has not finished'
    : 'it is new, or the client needs Describe permission for it (brokers from 0.10.1 to 0.11 do not say which)';
  return new ConnectorError(
    'BROKER_UNREACHABLE',
    `the brokers do not know ${topic}/${partition}${isAssumed ? '. Unless it was deleted,' : ', which is in ZooKeeper:'} ${why}`,
    { ...context, brokerCode: UNKNOWN_TOPIC_OR_PARTITION },
  );
}
