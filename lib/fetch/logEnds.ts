import { setMaxListeners } from 'node:events';

import type { Cluster } from '../cluster/Cluster';
import type { OffsetLookUp } from '../cluster/lookUpOffsets';
import { backoff } from '../common/backoff';
import { delay } from '../common/delay';
import type { Logger } from '../common/logger';
import { namesOf } from '../common/partitionNames';
import type { ResolvedConfig } from '../config/configTable';
import type { FetchedPartition } from '../kafka/protocol/fetch';
import { END_UNKNOWN, NO_END, type PartitionTopicInfo } from '../stream/PartitionTopicInfo';
import { WARN_AFTER_MS } from './StalledPartitions';

const BACKOFF = { firstMs: 100, maxMs: 2_000 };

/** Looks up the ends of partitions, until all are known or the signal is aborted. Never rejects. */
export async function findEnds(
  infos: readonly PartitionTopicInfo[],
  lookUp: Omit<OffsetLookUp<PartitionTopicInfo>, 'time' | 'onError'> & { cluster: Cluster },
  logger: Logger,
): Promise<void> {
  const { signal } = lookUp;
  setMaxListeners(Infinity, signal); // asking many brokers at once is not a leak
  const unknown = new Set(infos);
  let error: unknown;
  const warning = setTimeout(() => {
    const text = `a loop with until: 'end' is waiting for the end offsets of ${namesOf([...unknown])}`;
    logger.warn(text, { error });
  }, WARN_AFTER_MS);
  for (let attempt = 0; unknown.size > 0 && !signal.aborted; attempt += 1) {
    await lookUp.cluster.lookUpOffsets([...unknown], {
      ...lookUp,
      time: 'largest',
      onError: (_, cause) => (error = cause),
      onOffset: (info, offset) => {
        unknown.delete(info);
        if (!signal.aborted) lookUp.onOffset(info, offset);
      },
    });
    if (unknown.size > 0) await delay(backoff(attempt, BACKOFF), signal);
  }
  clearTimeout(warning);
}

/**
 * Tells a loop with `until: 'end'` that a fetch has brought nothing new for a partition. If the broker has no message
 * between the position and the end (compaction, converted transaction markers), the loop ends at the position.
 */
export function foundNothing(
  info: PartitionTopicInfo,
  fetched: FetchedPartition,
  response: readonly FetchedPartition[],
  config: ResolvedConfig,
): void {
  if (info.endOffset === NO_END || info.endOffset === END_UNKNOWN || info.fetchOffset === null) return;
  // Only the first partition with data is sure to get space in a response.
  const hadSpace =
    response.find((one) => one === fetched || one.records.length > 0) === fetched &&
    (fetched.records.length === 0 || info.fetchSizeBytes >= config['fetch.max.bytes']);
  // A replica, or a leader that was just elected, may not serve everything up to the end yet.
  const served = readableEnd(fetched, config);
  if (hadSpace && served >= info.endOffset) info.endOffset = Math.min(info.endOffset, info.fetchOffset);
  info.queue.onChunk();
}

/** Up to where the broker serves messages to this client. */
export function readableEnd(fetched: FetchedPartition, config: ResolvedConfig): number {
  return config['isolation.level'] === 'read_committed' ? fetched.lastStableOffset : fetched.highWatermark;
}
