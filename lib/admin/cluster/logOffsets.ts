import type { MetadataCache } from '../../cluster/MetadataCache';
import { backoff } from '../../common/backoff';
import { Deadline, retry } from '../../common/Deadline';
import { ConnectorError } from '../../common/errors';
import { excerpt } from '../../common/excerpt';
import { orError } from '../../common/orError';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import { lookUpOffset, type FoundOffset } from '../../fetch/lookUpOffset';
import { offsetsOf } from '../../fetch/offsetSource';
import type { BrokerEndpoint } from '../../kafka/connection/brokerVersions';
import { NONE, TOPIC_AUTHORIZATION_FAILED } from '../../kafka/protocol/errorCodes';
import { isTotalLabel } from '../offsetColumns';
import type { ClusterAccess } from './ClusterAccess';

/**
 * How long to retry offset lookups during a leader election. It takes a moment until a new leader appears in the
 * metadata and has caught up with its replicas.
 */
const ELECTION_MS = 2_500;
const BACKOFF = { firstMs: 100, maxMs: 500 };

/**
 * The offset or error of each partition, keyed by {@link keyOf}. The value is null if the leader returned no offset.
 */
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

/** Looks up the start or end offset of each partition. `partitions` may contain duplicates. */
async function logOffsets(
  access: ClusterAccess,
  partitions: readonly TopicPartition[],
  time: 'smallest' | 'largest',
): Promise<LogOffsets> {
  const { cluster, metadata, signal } = access;
  if (ConnectorError.is(metadata)) return new Map(partitions.map((at) => [keyOf(at), metadata]));
  const offsets = new Map<string, number | null | ConnectorError>();
  const distinct = [...new Map(partitions.map((at) => [keyOf(at), at])).values()];
  for (const at of distinct) {
    const leader = leaderOf(metadata, at);
    if (ConnectorError.is(leader) && !leader.retriable) offsets.set(keyOf(at), leader);
  }
  await retryDuringElections(access, distinct, offsets, (pending) =>
    cluster.lookUpOffsets(pending, {
      time,
      isolationLevel: 'read_uncommitted',
      signal,
      onOffset: (at, offset) => offsets.set(keyOf(at), offset),
      onError: (at, error) => {
        if (!ConnectorError.is(error)) throw error;
        // An error with the code NONE has two possible causes. Either the leader reported success but returned no
        // offset, or the partition has no leader. Only in the first case does the error name a broker. Store null in
        // that case, and the error in all others.
        const isFromLeader = error.context.broker !== undefined;
        offsets.set(keyOf(at), isFromLeader && error.context.brokerCode === NONE ? null : error);
      },
    }),
  );
  return offsets;
}

/**
 * Looks up the offset of the first message at or after `timeMs` in each partition, or the end offset if there is no
 * such message. The result is keyed by {@link keyOf}.
 */
export async function offsetsAtTime(
  access: ClusterAccess,
  partitions: readonly TopicPartition[],
  timeMs: number,
): Promise<ReadonlyMap<string, FoundOffset>> {
  const { cluster, codecs, signal } = access;
  const source = offsetsOf(cluster, { isolationLevel: 'read_uncommitted', codecs, signal });
  const offsets = new Map<string, FoundOffset>();
  await retryDuringElections(access, partitions, offsets, (pending) =>
    Promise.all(
      pending.map(async (at) => offsets.set(keyOf(at), await orError(lookUpOffset(at, timeMs, source)))),
    ),
  );
  return offsets;
}

/**
 * Calls `lookUp` for the partitions that have no entry in `results`, and retries those whose error may be due to a
 * leader election. `lookUp` must write to `results`.
 */
async function retryDuringElections(
  { signal, serverTimeoutMs }: ClusterAccess,
  partitions: readonly TopicPartition[],
  results: ReadonlyMap<string, unknown>,
  lookUp: (pending: readonly TopicPartition[]) => Promise<unknown>,
): Promise<void> {
  const deadline = new Deadline(Math.min(ELECTION_MS, serverTimeoutMs / 2), signal);
  let pending = partitions.filter((at) => !results.has(keyOf(at)));
  const attempt = async (): Promise<boolean> => {
    await lookUp(pending);
    pending = pending.filter((at) => mayBeElection(results.get(keyOf(at))));
    return pending.length === 0;
  };
  await retry(deadline, attempt, {
    pauseMs: (isDone, retries) => (isDone ? null : backoff(retries, BACKOFF)),
  })
    // Ignore an abort, because the per-partition errors in `results` are more informative than the abort reason.
    .catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
}

function mayBeElection(result: unknown): boolean {
  return (
    ConnectorError.is(result) && result.retriable && result.context.brokerCode !== TOPIC_AUTHORIZATION_FAILED
  );
}

/** Returns the leader of a partition, or an error. The partition may come from user input, and need not exist. */
export function leaderOf(metadata: MetadataCache, at: TopicPartition): BrokerEndpoint | ConnectorError {
  const { topic } = at;
  if (!metadata.hasTopic(topic)) return unknownTopic(topic);
  const leader = metadata.leaderOf(at);
  if (leader !== null) return ConnectorError.is(leader) ? leader : leader.broker;
  return unknownPartition(at, metadata.partitionsOf(topic).length);
}

export function unknownPartition({ topic, partition }: TopicPartition, count: number): ConnectorError {
  const text = `${topic}/${partition} does not exist: the topic has the partitions 0 to ${count - 1}`;
  return new ConnectorError('BROKER_ERROR', text, { topic, partition });
}

export function unknownTopic(topic: string): ConnectorError {
  const text = `topic ${excerpt(topic)} does not exist, or the client needs Describe permission for it`;
  const hint = isTotalLabel(topic) ? '. If this is a row of totals in an offsets file, remove the row' : '';
  return new ConnectorError('BROKER_ERROR', text + hint, { topic });
}
