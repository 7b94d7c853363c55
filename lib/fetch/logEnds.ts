import { setMaxListeners } from 'node:events';

import type { Cluster } from '../cluster/Cluster';
import { backoff } from '../common/backoff';
import { delay } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { namesOf } from '../common/partitionNames';
import type { Context } from '../config/Context';
import { NO_END, type PartitionTopicInfo } from '../stream/PartitionTopicInfo';
import { WARN_AFTER_MS } from './StalledPartitions';

const BACKOFF = { firstMs: 100, maxMs: 2_000 };

/** Looks up the ends of partitions, until all are known or the signal is aborted. Never rejects. */
export async function findEnds(
  { config, logger, signal }: Context,
  cluster: Cluster,
  infos: readonly PartitionTopicInfo[],
  onEnd: (info: PartitionTopicInfo, offset: number) => void,
): Promise<void> {
  setMaxListeners(Infinity, signal); // asking many brokers at once is not a leak
  const unknown = new Set(infos);
  let error: unknown;
  const warning = setTimeout(() => {
    const text = `a loop with until: 'end' is waiting for the end offsets of ${namesOf([...unknown])}`;
    logger.warn(text, { error });
  }, WARN_AFTER_MS);
  const onOffset = (info: PartitionTopicInfo, offset: number): void => {
    unknown.delete(info);
    if (!signal.aborted) onEnd(info, offset);
  };
  for (let attempt = 0; unknown.size > 0 && !signal.aborted; attempt += 1) {
    await cluster.lookUpOffsets([...unknown], {
      isolationLevel: config['isolation.level'],
      signal,
      time: 'largest',
      onOffset,
      onError: (info, cause) => {
        error = cause;
        // The end is too large for a number. The fetcher stops the partition, and the loop must receive that error.
        if (ConnectorError.is(cause) && cause.code === 'OFFSET_INVALID') onOffset(info, NO_END);
      },
    });
    if (unknown.size > 0) await delay(backoff(attempt, BACKOFF), signal);
  }
  clearTimeout(warning);
}
