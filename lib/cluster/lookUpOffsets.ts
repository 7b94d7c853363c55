import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import type { BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { errorName } from '../kafka/protocol/errorNames';
import type { IsolationLevel } from '../kafka/protocol/isolationLevel';
import { listOffsetsRequest, type ListedOffset } from '../kafka/protocol/listOffsets';
import { findLeaders, type Cluster } from './Cluster';

export interface OffsetLookUp<P> {
  readonly cluster: Cluster;
  /** The first offset in the log, or the next offset after its end. */
  readonly time: 'smallest' | 'largest';
  readonly isolationLevel: IsolationLevel;
  readonly signal: AbortSignal;
  /** Each partition is passed to one of these two, as soon as its leader has responded. */
  readonly onOffset: (at: P, offset: number) => void;
  readonly onError: (at: P, error: unknown) => void;
}

/** Asks all leaders at the same time, each of them once. Never rejects. */
export async function lookUpOffsets<P extends TopicPartition>(
  partitions: readonly P[],
  lookUp: OffsetLookUp<P>,
): Promise<void> {
  const { cluster, signal, onError } = lookUp;
  const byLeader = new Map<BrokerEndpoint, P[]>();
  try {
    for (const [at, leader] of (await findLeaders(cluster, partitions, signal)).leaders) {
      if (ConnectorError.is(leader)) onError(at, leader);
      else if (byLeader.has(leader)) byLeader.get(leader)?.push(at);
      else byLeader.set(leader, [at]);
    }
  } catch (error) {
    for (const at of partitions) onError(at, error);
  }
  await Promise.all(Array.from(byLeader, ([leader, led]) => requestFromLeader(leader, led, lookUp)));
}

async function requestFromLeader<P extends TopicPartition>(
  leader: BrokerEndpoint,
  partitions: readonly P[],
  { cluster, time, isolationLevel, signal, onOffset, onError }: OffsetLookUp<P>,
): Promise<void> {
  let response: readonly ListedOffset[];
  try {
    const connection = await cluster.connect(leader, signal);
    const queries = partitions.map(({ topic, partition }) => ({ topic, partition, time }));
    const request = listOffsetsRequest(queries, isolationLevel);
    response = await connection.request(request, { signal }).finally(() => connection.close());
    signal.throwIfAborted();
  } catch (error) {
    for (const at of partitions) onError(at, error);
    return;
  }
  const byKey = new Map(response.map((listed) => [keyOf(listed), listed]));
  for (const at of partitions) {
    const listed = byKey.get(keyOf(at));
    if (listed?.offset != null) {
      onOffset(at, listed.offset);
      continue;
    }
    const { topic, partition } = at;
    const result = listed === undefined ? 'nothing' : errorName(listed.errorCode);
    const text = `the leader of ${topic}/${partition} responded with ${result} when asked for its ${time} offset`;
    onError(at, new ConnectorError('BROKER_UNREACHABLE', text, { topic, partition }));
  }
}
