import type { NextOffset } from '../common/types';
import type { ClusterAccess } from './cluster/ClusterAccess';
import { logRanges, offsetsAt, partitionsOfTopic, type OffsetSpec } from './resetTargets';

/**
 * Returns an offset for every partition of the topic, and rejects if any of them is unknown. A partial result would be
 * unsafe, because the caller may pass it to a stream as the `until` option. The stream would then read each omitted
 * partition to its end.
 */
export async function listOffsets(
  access: ClusterAccess,
  topic: string,
  at: OffsetSpec,
): Promise<NextOffset[]> {
  const logs = await logRanges(access, partitionsOfTopic(access, topic));
  const offsetOf = await offsetsAt(access, logs, at);
  return logs.map((log) => ({ topic, partition: log.partition, nextOffset: offsetOf(log) }));
}
