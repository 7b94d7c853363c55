import { delay } from '../common/delay';
import type { Logger } from '../common/logger';
import { keyOf } from '../common/partitionNames';
import type { ConnectorStream } from './ConnectorStream';
import type { Selection } from './PartitionTopicInfo';

export interface DrainOptions {
  /** `rebalance.drain.timeout.ms`, and how much of it has already passed. */
  readonly limitMs: number;
  readonly spentMs: number;
  readonly logger: Logger;
}

/** Waits until the application has processed its current messages of the stopped partitions, and gives up on the rest. */
export async function drainStreams(
  streams: readonly ConnectorStream[],
  isStopped: Selection,
  { limitMs, spentMs, logger }: DrainOptions,
): Promise<void> {
  const drained = new AbortController();
  await Promise.race([
    Promise.all(streams.map((stream) => stream.drained(isStopped))),
    delay(Math.max(0, Math.ceil(limitMs - spentMs)), drained.signal),
  ]);
  drained.abort();
  const limit = `rebalance.drain.timeout.ms (${limitMs})`;
  for (const stream of streams) {
    stream.interrupt(isStopped, `the work has not finished within ${limit}`);
    const message = stream.inProgress(isStopped);
    if (message === null) continue;
    logger.warn(
      `processing ${keyOf(message)} at offset ${message.offset} takes longer than ${limit}, so its partition is released. ` +
        'The next owner of the partition will process the message again. ' +
        'Raise that setting if your processing needs more time',
    );
  }
}
