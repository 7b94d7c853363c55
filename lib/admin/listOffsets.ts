import type { NextOffset } from '../common/types';
import type { ClusterAccess } from './cluster/ClusterAccess';
import { logRanges, offsetsAt, partitionsOfTopic, type LogPlace } from './resetTargets';

/**
 * Returns an offset for every partition of the topic. If one offset is unknown, it rejects instead of omitting that
 * partition. The result may be passed to a stream as `until`, and the stream would read an omitted partition to its
 * end.
 */
export async function listOffsets(access: ClusterAccess, topic: string, at: LogPlace): Promise<NextOffset[]> {
  const logs = await logRanges(access, partitionsOfTopic(access, topic));
  const offsetOf = await offsetsAt(access, logs, at);
  return logs.map((log) => ({ topic, partition: log.partition, nextOffset: offsetOf(log) }));
}
