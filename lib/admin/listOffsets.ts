import type { NextOffset } from '../common/types';
import type { ClusterAccess } from './cluster/ClusterAccess';
import { logRanges, offsetsAt, partitionsOfTopic, type LogPlace } from './resetTargets';

/**
 * Returns an offset for every partition of the topic. It rejects if any offset is unknown, because a stream that gets
 * the result as `until` would read a missing partition to its end.
 */
export async function listOffsets(access: ClusterAccess, topic: string, at: LogPlace): Promise<NextOffset[]> {
  const logs = await logRanges(access, partitionsOfTopic(access, topic));
  const offsetOf = await offsetsAt(access, logs, at);
  return logs.map((log) => ({ topic, partition: log.partition, nextOffset: offsetOf(log) }));
}
