import type { MonotonicMs } from '../../common/delay';
import { keyOf } from '../../common/partitionNames';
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
  /**
   * By partition key, the last wait whose batch was discarded. It goes on if the same message comes first again, or
   * frequent rebalances would keep that message from ever being delivered.
   */
  readonly #discarded = new Map<string, { readonly offset: number; readonly endsMs: MonotonicMs }>();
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
    this.#pruneOne(partition);
    const wait = this.#waits.get(partition) ?? this.#startWait(partition, first, nowMs);
    this.#bytes += bytes - wait.bytes;
    wait.bytes = bytes;
    const { batchBytes } = partition.queue.budget;
    if (this.#bytes >= batchBytes) this.prune();
    if (this.#bytes >= batchBytes) this.#endAllWaits();
    if (nowMs >= wait.endsMs) return false;
    this.#alarm.set(wait.endsMs);
    return true;
  }

  /** Called before the loop takes what the partition's buffer has. That ends its wait, unless the buffer is empty. */
  endWait(partition: PartitionTopicInfo): void {
    this.#pruneOne(partition);
    if (partition.reader.buffered.first === undefined) return;
    this.#forget(partition);
    this.#discarded.delete(keyOf(partition));
  }

  /** Stops tracking the batches that a seek or rebalance has discarded. */
  prune(): void {
    for (const partition of this.#waits.keys()) this.#pruneOne(partition);
  }

  #pruneOne(partition: PartitionTopicInfo): void {
    const wait = this.#waits.get(partition);
    if (wait === undefined || wait.first === partition.reader.buffered.first) return;
    this.#forget(partition);
    this.#discarded.set(keyOf(partition), { offset: wait.first.offset, endsMs: wait.endsMs });
  }

  #forget(partition: PartitionTopicInfo): void {
    this.#bytes -= this.#waits.get(partition)?.bytes ?? 0;
    this.#waits.delete(partition);
  }

  #startWait(partition: PartitionTopicInfo, first: Message, nowMs: MonotonicMs): Wait {
    const last = this.#discarded.get(keyOf(partition));
    const endsMs = last?.offset === first.offset ? last.endsMs : nowMs + this.#maxWaitMs;
    const wait = { first, endsMs, bytes: 0 };
    this.#waits.set(partition, wait);
    return wait;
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
