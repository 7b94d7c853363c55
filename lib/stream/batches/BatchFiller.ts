import type { MonotonicMs } from '../../common/delay';
import type { BatchOptions, Message } from '../../common/types';
import type { Alarm } from '../Alarm';
import type { PartitionTopicInfo } from '../partition/PartitionTopicInfo';

const DEFAULT_MAX_WAIT_MS = 1000;

interface Wait {
  /**
   * The first message of the batch that is waiting to reach `minMessages`. If the partition's next message is no longer
   * this one, a seek or rebalance has discarded the batch.
   */
  readonly first: Message;
  endsMs: MonotonicMs;
  /** The size of the batch at the last call of `mustWait`. */
  bytes: number;
}

/**
 * Decides how long the batches of one loop wait to reach `minMessages`. All waiting batches together may use no more
 * than the stream's memory budget for batches.
 */
export class BatchFiller {
  readonly #minMessages: number;
  readonly #maxWaitMs: number;
  readonly #alarm: Alarm;
  readonly #waits = new Map<PartitionTopicInfo, Wait>();
  #bytes = 0;

  constructor({ minMessages = 1, maxWaitMs = DEFAULT_MAX_WAIT_MS }: BatchOptions, alarm: Alarm) {
    this.#minMessages = minMessages;
    this.#maxWaitMs = maxWaitMs;
    this.#alarm = alarm;
  }

  /** True if an incomplete batch is waiting, and will be delivered after `maxWaitMs` at the latest. */
  get isFilling(): boolean {
    this.prune();
    return [...this.#waits.keys()].some(({ isDeliveryPaused }) => !isDeliveryPaused);
  }

  /**
   * Returns true if the batch in the partition's buffer must wait for more messages. In that case it sets the alarm,
   * which wakes the loop after `maxWaitMs`.
   */
  mustWait(partition: PartitionTopicInfo): boolean {
    const { first, count, bytes } = partition.reader.buffered;
    if (first === undefined || count >= this.#minMessages) return false;
    const nowMs = performance.now();
    if (this.#waits.get(partition)?.first !== first) this.forget(partition);
    const wait = this.#waits.get(partition) ?? { first, endsMs: nowMs + this.#maxWaitMs, bytes: 0 };
    this.#waits.set(partition, wait);
    this.#bytes += bytes - wait.bytes;
    wait.bytes = bytes;
    const { batchBytes } = partition.queue.budget;
    if (this.#bytes >= batchBytes) this.prune();
    if (this.#bytes >= batchBytes) this.#endAllWaits();
    if (nowMs >= wait.endsMs) return false;
    this.#alarm.set(wait.endsMs);
    return true;
  }

  /** Stops tracking the partition's waiting batch. */
  forget(partition: PartitionTopicInfo): void {
    this.#bytes -= this.#waits.get(partition)?.bytes ?? 0;
    this.#waits.delete(partition);
  }

  /** Stops tracking the batches that a seek or rebalance has discarded. */
  prune(): void {
    for (const [partition, { first }] of this.#waits)
      if (partition.reader.buffered.first !== first) this.forget(partition);
  }

  /**
   * Ends the wait of all incomplete batches, so that they are delivered now. Called when these batches together have
   * reached their memory limit. Delivering only the newest batch would not help: the others would keep the memory, and
   * all later batches would be tiny.
   */
  #endAllWaits(): void {
    for (const wait of this.#waits.values()) wait.endsMs = 0;
    this.#alarm.set(0);
  }
}
