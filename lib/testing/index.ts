/**
 * Servers for tests. {@link EmbeddedCluster} runs ZooKeeper and Kafka brokers inside your process.
 *
 * @packageDocumentation
 */

export type { BrokerChanges, ClearMetadataOptions } from './clusterArguments';
export type { EmbeddedPartition } from './ClusterTopics';
export { EmbeddedCluster } from './EmbeddedCluster';
export type {
  EmbeddedBrokerAddress,
  EmbeddedBrokerProperties,
  EmbeddedClusterOptions,
  EmbeddedServerAddress,
  EmbeddedTopicOptions,
  EmbeddedZookeeperProperties,
} from './EmbeddedClusterOptions';
export type { DescribedGroup, DescribedMember } from './kafka/groups/groupSnapshots';
export type { StoredOffset } from './kafka/groups/OffsetStore';
export type { LogCodec } from './kafka/log/codecs';
export type { KafkaErrorName } from './kafka/protocol/errorCodes';
export type { Generation } from './kafka/protocol/Generation';
export type { RequestFailure } from './kafka/RequestFailures';
export type { EmbeddedConnection, EmbeddedNetwork } from './network/EmbeddedNetwork';
export type {
  ConnectionFacts,
  ConnectionFilter,
  CountedFault,
  DelayRange,
  Direction,
  NetworkFault,
} from './network/FaultRule';
export type { EmbeddedMessage, EmbeddedMessageHeader, ProduceOptions } from './produceArguments';
export type { EmbeddedMessagePlace } from './produceInto';
export type { StoredHeader, StoredMessage } from './storedMessages';
export type { PlannedFailure } from './util/PlannedFailures';
export type { RecordedOperation, RecordedPart } from './zookeeper/database/OperationLog';
export type { ZookeeperCode } from './zookeeper/protocol/ZookeeperError';
export type { OperationFailure, OperationName } from './zookeeper/requests/FailurePlan';
export type { WriteType } from './zookeeper/tree/Transaction';
export type { EmbeddedSession } from './zookeeper/ZookeeperEnsemble';
