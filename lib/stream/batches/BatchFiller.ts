import type { MonotonicMs } from '../../common/delay';
import type { BatchOptions, Message } from '../../common/types';
import type { Alarm } from '../Alarm';
import type { PartitionTopicInfo } from '../partition/PartitionTopicInfo';

const DEFAULT_MAX_WAIT_MS = 1000;

interface Wait {
  /** Identifies the batch. If the reader has another first message, it has dropped the batch. */
  readonly first: Message;
  endsMs: MonotonicMs;
  /** The size of the batch when it was last seen. */
  bytes: number;
}

/** Decides how long the batches of one loop wait for `minMessages`. Together they get the stream's memory for batches. */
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

  /** Whether a batch will be delivered when its time is over. */
  get isFilling(): boolean {
    this.prune();
    return [...this.#waits.keys()].some(({ isDeliveryPaused }) => !isDeliveryPaused);
  }

  /** Whether the batch in the partition's reader must wait for more messages. The alarm then rings when its time is over. */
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

  /** The partition's batch no longer waits. */
  forget(partition: PartitionTopicInfo): void {
    this.#bytes -= this.#waits.get(partition)?.bytes ?? 0;
    this.#waits.delete(partition);
  }

  /** Forgets the batches that a seek or rebalance has dropped. */
  prune(): void {
    for (const [partition, { first }] of this.#waits)
      if (partition.reader.buffered.first !== first) this.forget(partition);
  }

  /** If only the last batch went, the others would keep the memory, and all new batches would be tiny. */
  #endAllWaits(): void {
    for (const wait of this.#waits.values()) wait.endsMs = 0;
    this.#alarm.set(0);
  }
}
