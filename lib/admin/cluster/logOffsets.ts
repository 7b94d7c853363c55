import { ConnectorError } from '../../common/errors';
import { groupBy } from '../../common/groupBy';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import { NONE } from '../../kafka/protocol/errorCodes';
import { errorName } from '../../kafka/protocol/errorNames';
import { LIST_OFFSETS, listOffsetsRequest, type OffsetQuery } from '../../kafka/protocol/listOffsets';
import type { ClusterAccess } from './ClusterAccess';
import { orError, orThrow } from './orError';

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

/** Asks all leaders at the same time, each of them once. A partition may be listed several times. */
export async function logOffsets(
  { topology, pool }: ClusterAccess,
  partitions: readonly TopicPartition[],
  time: OffsetQuery['time'],
): Promise<LogOffsets> {
  const queries = new Map(
    partitions.map((at) => [keyOf(at), { topic: at.topic, partition: at.partition, time }]),
  );
  const byLeader = groupBy(queries.values(), (at) =>
    ConnectorError.is(topology) ? topology : topology.leaderOf(at),
  );
  const offsets = new Map<string, number | null | ConnectorError>();
  const asked = Array.from(byLeader, async ([leader, led]) => {
    const ask = async (): Promise<void> => {
      const response = await pool.request(orThrow(leader), (versions) => {
        if (versions.of(LIST_OFFSETS) === 0 && typeof time === 'number') {
          throw new ConnectorError(
            'BROKER_ERROR',
            'brokers before Kafka 0.10.1 cannot find messages by their time',
          );
        }
        return listOffsetsRequest(led, 'read_uncommitted');
      });
      for (const at of response)
        offsets.set(keyOf(at), at.errorCode === NONE ? at.offset : refusal(at, errorName(at.errorCode)));
    };
    const failure = await orError(ask());
    for (const at of led) {
      if (!offsets.has(keyOf(at)))
        offsets.set(keyOf(at), ConnectorError.is(failure) ? failure : refusal(at, 'nothing'));
    }
  });
  await Promise.all(asked);
  return offsets;
}

function refusal({ topic, partition }: TopicPartition, response: string): ConnectorError {
  const text = `the leader of ${topic}/${partition} responded with ${response} to ListOffsets`;
  return new ConnectorError('BROKER_ERROR', text, { topic, partition });
}
