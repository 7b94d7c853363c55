import { ConnectorError } from '../common/errors';
import { groupBy } from '../common/groupBy';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import { brokerAddress, type BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { NONE } from '../kafka/protocol/errorCodes';
import { errorName } from '../kafka/protocol/errorNames';
import type { IsolationLevel } from '../kafka/protocol/isolationLevel';
import { listOffsetsRequest, type ListedOffset, type OffsetQuery } from '../kafka/protocol/listOffsets';
import type { BrokerPool } from './BrokerPool';
import type { Leader, MetadataCache, RefreshOptions } from './MetadataCache';

export interface OffsetLookUp<P> {
  readonly time: OffsetQuery['time'] | ((at: P) => OffsetQuery['time']);
  readonly isolationLevel: IsolationLevel;
  readonly signal: AbortSignal;
  /**
   * Called with a partition's offset as soon as its leader responds. Each partition goes to `onOffset` or to `onError`.
   */
  readonly onOffset: (at: P, offset: number, timestampMs: number) => void;
  /**
   * Called if a partition's look-up fails. If the partition has no message at or after the requested time, the error's
   * `brokerCode` is NONE.
   */
  readonly onError: (at: P, error: unknown) => void;
}

interface Leaders {
  readonly pool: BrokerPool;
  readonly metadata: MetadataCache;
  findLeaders<P extends TopicPartition>(
    partitions: readonly P[],
    options: RefreshOptions,
  ): Promise<ReadonlyMap<P, Leader | ConnectorError>>;
}

/**
 * Sends ListOffsets to the leaders of all partitions in parallel. It uses the cached leaders first, and retries with
 * fresh metadata after a failure.
 */
export async function lookUpOffsets<P extends TopicPartition>(
  cluster: Leaders,
  partitions: readonly P[],
  lookUp: OffsetLookUp<P>,
): Promise<void> {
  const { metadata, pool } = cluster;
  const { signal, onError } = lookUp;
  const afresh = async (some: readonly P[]): Promise<void> => {
    if (some.length === 0) return;
    const leaders = await cluster.findLeaders(some, { signal }).catch((error: unknown) => {
      for (const at of some) onError(at, error);
      return [];
    });
    const led: [P, Leader][] = [];
    for (const [at, leader] of leaders) {
      if (ConnectorError.is(leader)) onError(at, leader);
      else led.push([at, leader]);
    }
    await forEachLeader(led, (broker, its) => requestFrom(pool, broker, its, lookUp));
  };

  const cached: [P, Leader][] = [];
  const unknown: P[] = [];
  for (const at of partitions) {
    const leader = metadata.leaderOf(at);
    if (leader === null || ConnectorError.is(leader)) unknown.push(at);
    else cached.push([at, leader]);
  }
  await Promise.all([
    afresh(unknown),
    forEachLeader(cached, async (broker, its) => {
      const failed: P[] = [];
      const retry = (at: P, error: unknown): void => {
        const mayHaveMoved = ConnectorError.is(error) && error.retriable && error.context.brokerCode !== NONE;
        if (mayHaveMoved && !signal.aborted) failed.push(at);
        else onError(at, error);
      };
      await requestFrom(pool, broker, its, { ...lookUp, onError: retry });
      await afresh(failed);
    }),
  ]);
}

async function forEachLeader<P>(
  led: readonly [P, Leader][],
  work: (broker: BrokerEndpoint, its: readonly [P, Leader][]) => Promise<void>,
): Promise<void> {
  const byBroker = groupBy(led, ([, { broker }]) => broker);
  await Promise.all(Array.from(byBroker, ([broker, its]) => work(broker, its)));
}

async function requestFrom<P extends TopicPartition>(
  pool: BrokerPool,
  broker: BrokerEndpoint,
  led: readonly [P, Leader][],
  { time, isolationLevel, signal, onOffset, onError }: OffsetLookUp<P>,
): Promise<void> {
  const queries = led.map(([at, { epoch }]) => ({
    topic: at.topic,
    partition: at.partition,
    time: typeof time === 'function' ? time(at) : time,
    currentLeaderEpoch: epoch,
  }));
  let response: readonly ListedOffset[];
  try {
    response = await pool.request(broker, listOffsetsRequest(queries, isolationLevel), { signal });
  } catch (error) {
    for (const [at] of led) onError(at, error);
    return;
  }
  const byKey = new Map(response.map((listed) => [keyOf(listed), listed]));
  for (const [at] of led) {
    const listed = byKey.get(keyOf(at));
    if (listed?.offset != null && Number.isFinite(listed.offset))
      onOffset(at, listed.offset, listed.timestampMs);
    else onError(at, noOffset(at, listed, broker));
  }
}

function noOffset(
  { topic, partition }: TopicPartition,
  listed: ListedOffset | undefined,
  broker: BrokerEndpoint,
): ConnectorError {
  const context = { topic, partition, broker: brokerAddress(broker) };
  if (listed?.offset === Infinity) {
    return new ConnectorError('OFFSET_INVALID', `${topic}/${partition} has offsets above 2^53-1`, context);
  }
  const result =
    listed === undefined || listed.errorCode === NONE ? 'no offset' : errorName(listed.errorCode);
  const text = `the leader of ${topic}/${partition} responded with ${result} to ListOffsets`;
  return new ConnectorError('BROKER_UNREACHABLE', text, {
    ...context,
    ...(listed && { brokerCode: listed.errorCode }),
  });
}
