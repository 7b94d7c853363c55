export { ZookeeperConsumerConnector } from './ZookeeperConsumerConnector';
export type { ConnectorConfig, ConnectorSettings } from './config/ConnectorConfig';
export { loadConsumerProperties } from './config/loadConsumerProperties';
export type { ConnectorOptions } from './ConnectorOptions';
export type { ConsumerRebalanceListener, PartitionOwner } from './ConsumerRebalanceListener';
export { ConnectorError, type ConnectorErrorCode, type ErrorContext } from './errors';
export type { ConnectorEvents, RebalanceStep, RebalanceTrigger } from './events';
export type { CodecName, Codecs, Decompressor } from './kafka/compression/codecs';
export type { Logger } from './logger';
export { oauthBearer } from './sasl/oauthBearer';
export type { OAuthToken } from './sasl/OAuthToken';
export type { SaslContext, SaslExchange, SaslLogin } from './sasl/SaslExchange';
export type { ConnectorMetrics } from './monitoring/metricTable';
export type { Health, HealthProblem, HealthProblemCode } from './monitoring/problems';
export { registerMetrics, type MetricsRegistry } from './registerMetrics';
export { decoders, type JsonDecoder } from './stream/decoders';
export { Blacklist, TopicFilter, Whitelist } from './TopicFilter';
export type {
  ConnectorState,
  DecodedField,
  Decoder,
  FailureContext,
  ForEachBatchOptions,
  ForEachOptions,
  KafkaStream,
  LoopOptions,
  Message,
  MessageBatch,
  NextOffset,
  OwnedPartition,
  StreamOptions,
  TopicPartition,
  Work,
  WorkContext,
} from './types';
