/**
 * The consumer. Start with {@link ZookeeperConsumerConnector}, which joins a consumer group and creates a
 * {@link KafkaStream} for each consumer thread.
 *
 * @packageDocumentation
 */

export { ZookeeperConsumerConnector } from './ZookeeperConsumerConnector';
export type { ConnectorConfig, ConnectorSettings } from './config/ConnectorConfig';
export { loadConsumerProperties } from './config/loadConsumerProperties';
export type { ConnectorOptions } from './ConnectorOptions';
export type { ConsumerRebalanceListener, PartitionOwner } from './common/ConsumerRebalanceListener';
export { ConnectorError, type ConnectorErrorCode, type ErrorContext } from './common/errors';
export type {
  ConnectorEvents,
  MigrationPhase,
  MovedPartitions,
  RebalanceStep,
  RebalanceTrigger,
} from './common/events';
export type { GroupMetadata } from './common/GroupMetadata';
export type { CodecName, Codecs, Decompressor } from './kafka/compression/codecs';
export type { NextOffsetLike, PauseTarget, SeekTarget } from './common/positionTypes';
export type { CommitTrace, RebalanceTrace, WorkTrace } from './common/tracing';
export type { Logger } from './common/logger';
export type { SocketFactory } from './common/socketFactory';
export { oauthBearer } from './security/sasl/oauthBearer';
export type { OAuthToken } from './security/sasl/OAuthToken';
export type { SaslContext, SaslExchange, SaslLogin } from './security/sasl/SaslExchange';
export type { ConnectorMetrics } from './monitoring/metricTable';
export type { Health, HealthProblem, HealthProblemCode } from './monitoring/problems';
export { registerMetrics, type MetricsRegistry } from './registerMetrics';
export { decoders, type JsonDecoder } from './stream/decoders';
export { forEachInThread } from './stream/thread/forEachInThread';
export { forEachWindow } from './stream/window/forEachWindow';
export { Blacklist, TopicFilter, Whitelist } from './topicFilter/TopicFilter';
export type {
  AttemptContext,
  AwaitedDecoder,
  BatchContext,
  BatchOptions,
  BatchWork,
  ConnectorState,
  DecodedField,
  Decoder,
  FailureContext,
  ForEachBatchOptions,
  ForEachInThreadOptions,
  ForEachOptions,
  KafkaStream,
  LoopOptions,
  Message,
  MessageBatch,
  MessageWindow,
  NextOffset,
  OwnedPartition,
  StreamOptions,
  TopicPartition,
  WindowOptions,
  WindowWork,
  Work,
  WorkContext,
} from './common/types';
