import type { MetadataCache } from '../../cluster/MetadataCache';
import { ConnectorError } from '../../common/errors';
import { excerpt } from '../../common/excerpt';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { BrokerEndpoint } from '../../kafka/connection/brokerVersions';
import { NONE } from '../../kafka/protocol/errorCodes';
import { LIST_OFFSETS, type OffsetQuery } from '../../kafka/protocol/listOffsets';
import type { ClusterAccess } from './ClusterAccess';

/** By {@link keyOf}. Null if no message is as new as the requested time. */
type LogOffsets = ReadonlyMap<string, number | null | ConnectorError>;

export interface LogBounds {
  readonly starts: LogOffsets;
  readonly ends: LogOffsets;
}

export async function logBounds(
  access: ClusterAccess,
  partitions: readonly TopicPartition[],
): Promise<LogBounds> {
  const [starts, ends] = await Promise.all([
    logOffsets(access, partitions, 'smallest'),
    logOffsets(access, partitions, 'largest'),
  ]);
  return { starts, ends };
}

/** A partition may be listed several times. */
export async function logOffsets(
  { cluster, metadata, signal }: ClusterAccess,
  partitions: readonly TopicPartition[],
  time: OffsetQuery['time'],
): Promise<LogOffsets> {
  if (ConnectorError.is(metadata)) return new Map(partitions.map((at) => [keyOf(at), metadata]));
  if (typeof time === 'number' && metadata.versions?.of(LIST_OFFSETS) === 0) {
    throw new ConnectorError(
      'BROKER_ERROR',
      'brokers before Kafka 0.10.1 cannot find messages by their time',
    );
  }
  const offsets = new Map<string, number | null | ConnectorError>();
  const led = new Map<string, TopicPartition>();
  for (const at of partitions) {
    const leader = leaderOf(metadata, at);
    if (ConnectorError.is(leader)) offsets.set(keyOf(at), leader);
    else led.set(keyOf(at), at);
  }
  await cluster.lookUpOffsets([...led.values()], {
    time,
    isolationLevel: 'read_uncommitted',
    signal,
    onOffset: (at, offset) => offsets.set(keyOf(at), offset),
    onError: (at, error) => {
      if (!ConnectorError.is(error)) throw error;
      offsets.set(keyOf(at), error.context.brokerCode === NONE ? null : error);
    },
  });
  return offsets;
}

/** For partitions that the user names, which need not exist. */
export function leaderOf(metadata: MetadataCache, at: TopicPartition): BrokerEndpoint | ConnectorError {
  const { topic, partition } = at;
  if (!metadata.hasTopic(topic)) return unknownTopic(topic);
  const leader = metadata.leaderOf(at);
  if (leader !== null) return ConnectorError.is(leader) ? leader : leader.broker;
  const text = `${keyOf(at)} does not exist: the topic has the partitions 0 to ${metadata.partitionsOf(topic).length - 1}`;
  return new ConnectorError('BROKER_ERROR', text, { topic, partition });
}

export function unknownTopic(topic: string): ConnectorError {
  const text = `topic ${excerpt(topic)} does not exist, or the client needs Describe permission for it`;
  return new ConnectorError('BROKER_ERROR', text, { topic });
}
