import { types } from 'node:util';

import { orThrow } from '../common/orError';
import type { NextOffset } from '../common/types';
import type { ClusterAccess } from './cluster/ClusterAccess';
import { unknownTopic } from './cluster/logOffsets';
import { logRanges, offsetsAt, type LogRange } from './resetTargets';

/**
 * Returns an offset for every partition of the topic. It rejects if any offset is unknown, because a stream that gets
 * the result as `until` would read a missing partition to its end.
 */
export async function listOffsets(
  access: ClusterAccess,
  topic: string,
  at: 'earliest' | 'latest' | Date,
): Promise<NextOffset[]> {
  const partitions = orThrow(access.metadata).partitionsOf(topic);
  if (partitions.length === 0) throw unknownTopic(topic);
  const logs = await logRanges(access, partitions);
  const offsetOf = types.isDate(at)
    ? await offsetsAt(access, logs, at.getTime())
    : ({ start, end }: LogRange): number => (at === 'earliest' ? start : end);
  return logs.map((log) => ({ topic, partition: log.partition, nextOffset: offsetOf(log) }));
}
