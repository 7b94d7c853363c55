import type { Logger } from '../common/logger';
import { keyOf } from '../common/partitionNames';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';

/** The highest exact position that the application has committed since the last jump. */
interface ExactCommit {
  readonly nextOffset: number;
  readonly jumps: number;
  /** The end of the batch in progress, if the position lies inside it. */
  batchEnd: number | null;
}

/**
 * Notices work that commits a part of its batch and then returns, as is usual with kafkajs. The whole batch counts as
 * processed here, so the next automatic commit skips the rest.
 */
export class PartialBatches {
  readonly #logger: Logger;
  readonly #commits = new WeakMap<PartitionTopicInfo, ExactCommit>();
  /** The cause is in the program, so one warning is enough for all batches and partitions. */
  #hasWarned = false;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  onExactCommit(partition: PartitionTopicInfo, nextOffset: number): void {
    const { jumps, processedOffset, receivedOffset } = partition.reader;
    const last = this.#commits.get(partition);
    // Batches that run at the same time may end in any order.
    if (last?.jumps === jumps && last.nextOffset >= nextOffset) return;
    // A later batch must not hide that this one was left.
    const leftEnd = last?.jumps === jumps ? (last.batchEnd ?? Infinity) : Infinity;
    if ((processedOffset ?? 0) >= leftEnd && nextOffset > leftEnd) return;
    const end = receivedOffset ?? 0;
    const isInside = nextOffset > (processedOffset ?? end) && nextOffset < end;
    this.#commits.set(partition, { nextOffset, jumps, batchEnd: isInside ? end : null });
  }

  /** The application itself commits all that it has received. */
  onFullCommit(partition: PartitionTopicInfo): void {
    const last = this.#commits.get(partition);
    if (last !== undefined) last.batchEnd = null;
  }

  onAutomaticCommit(partition: PartitionTopicInfo): void {
    const last = this.#commits.get(partition);
    if (last?.jumps !== partition.reader.jumps) return;
    const { nextOffset, batchEnd } = last;
    if (batchEnd === null || (partition.reader.processedOffset ?? 0) < batchEnd) return;
    last.batchEnd = null;
    this.#logger[this.#hasWarned ? 'debug' : 'warn'](
      `an automatic commit passes offset ${nextOffset} of ${keyOf(partition)}, which was committed in the middle of a batch: ` +
        `the whole batch, up to ${batchEnd}, counts as processed. If the work has left it early, the rest is skipped. ` +
        'To finish only a part of a batch, call markProcessed(message) in the work of forEachBatch',
    );
    this.#hasWarned = true;
  }
}
