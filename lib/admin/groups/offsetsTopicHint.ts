import { DEFAULT_REPLICAS, NO_COORDINATOR } from '../../cluster/findCoordinator';
import { orNull } from '../../common/orError';
import { OFFSETS_TOPIC } from '../../kafka/protocol/findCoordinator';
import type { ClusterAccess } from '../cluster/ClusterAccess';

/**
 * Returns a hint if the cluster has no offsets topic, and too few brokers to create one with Kafka's defaults. A
 * read-only call cannot make sure by asking for a coordinator, because that would create the topic.
 */
export function offsetsTopicHint({ metadata, cluster }: ClusterAccess): string | null {
  const isMissing = orNull(metadata)?.hasTopic(OFFSETS_TOPIC) === false;
  if (!isMissing || cluster.brokers.liveCount >= DEFAULT_REPLICAS) return null;
  return `the brokers list no topic ${OFFSETS_TOPIC}. If a member is waiting for a group coordinator, ${NO_COORDINATOR.advice}`;
}

/**
 * Returns the advice to look in ZooKeeper, as the end of a sentence, or '' if it would mislead. Brokers in KRaft mode
 * that have never had a group are new, so there is hardly a ZooKeeper beside them.
 */
export function zookeeperAdvice(access: ClusterAccess): string {
  const isNew = offsetsTopicHint(access) !== null && access.cluster.metadata.versions?.isKraft === true;
  return isNew || access.usesZookeeper
    ? ''
    : '; for a group in ZooKeeper, set zookeeper.connect (--zookeeper)';
}

export function warnOfOffsetsTopic(access: ClusterAccess): void {
  const hint = offsetsTopicHint(access);
  if (hint !== null) access.logger.warn(hint + zookeeperAdvice(access), { missingTopic: OFFSETS_TOPIC });
}

/** Recognizes the warning of {@link warnOfOffsetsTopic} by its fields. */
export function isOffsetsTopicWarning(fields: object = {}): boolean {
  return 'missingTopic' in fields && fields.missingTopic === OFFSETS_TOPIC;
}
