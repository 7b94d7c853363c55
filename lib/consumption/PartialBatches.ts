import type { Logger } from '../common/logger';
import { keyOf } from '../common/partitionNames';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';

/** The highest offset that the application has committed explicitly since the partition's last seek or reset. */
interface ExactCommit {
  readonly nextOffset: number;
  readonly seekCount: number;
  /**
   * Set if the application committed `nextOffset` in the middle of a batch that it was processing. The value is the
   * offset after that batch's last message. Otherwise null.
   */
  batchEnd: number | null;
}

/**
 * Warns about a pattern that is common with kafkajs: the application commits an offset in the middle of a batch, and
 * then returns from its batch handler. Unlike kafkajs, this client then counts the whole batch as processed. The next
 * automatic commit therefore skips the rest of the batch.
 */
export class PartialBatches {
  readonly #logger: Logger;
  readonly #commits = new WeakMap<PartitionTopicInfo, ExactCommit>();
  /**
   * True once the warning has been logged. One warning is enough for all batches and partitions, because the cause is
   * in the application's code.
   */
  #hasWarned = false;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  onExactCommit(partition: PartitionTopicInfo, nextOffset: number): void {
    const { seekCount, processedOffset, receivedOffset } = partition.reader;
    const last = this.#commits.get(partition);
    // Ignore this commit unless its offset is higher than that of the previous one. Commits can come out of order,
    // because concurrent batches may finish in any order.
    if (last?.seekCount === seekCount && last.nextOffset >= nextOffset) return;
    // Suppose that the application committed 15 in the middle of a batch that ends at 20 (`leftEnd`), returned from
    // that batch, and now commits 25. Keep the record of the commit of 15 (`last`). The next automatic commit needs it
    // to warn that the rest of that batch may have been skipped.
    const leftEnd = last?.seekCount === seekCount ? (last.batchEnd ?? Infinity) : Infinity;
    if ((processedOffset ?? 0) >= leftEnd && nextOffset > leftEnd) return;
    const end = receivedOffset ?? 0;
    const isInside = nextOffset > (processedOffset ?? end) && nextOffset < end;
    this.#commits.set(partition, { nextOffset, seekCount, batchEnd: isInside ? end : null });
  }

  /**
   * Called when the application commits everything that it has received. This cancels any pending warning about a
   * partly committed batch.
   */
  onFullCommit(partition: PartitionTopicInfo): void {
    const last = this.#commits.get(partition);
    if (last !== undefined) last.batchEnd = null;
  }

  onAutomaticCommit(partition: PartitionTopicInfo): void {
    const last = this.#commits.get(partition);
    if (last?.seekCount !== partition.reader.seekCount) return;
    const { nextOffset, batchEnd } = last;
    if (batchEnd === null || (partition.reader.processedOffset ?? 0) < batchEnd) return;
    last.batchEnd = null;
    this.#logger[this.#hasWarned ? 'debug' : 'warn'](
      `an automatic commit passes offset ${nextOffset} of ${keyOf(partition)}, which was ` +
        `committed in the middle of a batch: the whole batch, up to ${batchEnd}, counts as ` +
        'processed. If your code left the batch early, its remaining messages are skipped. To ' +
        'finish only a part of a batch, call markProcessed(message) in the forEachBatch callback',
    );
    this.#hasWarned = true;
  }
}
