import type { MonotonicMs } from '../common/delay';
import type { PartitionTopicInfo } from './partition/PartitionTopicInfo';

/** The failures of successive loops at the same position of a partition. */
interface Series {
  readonly offset: number | null;
  /** The partition's counts of seeks and resumptions. Either gives the message a fresh start. */
  readonly jumps: number;
  readonly resumptions: number;
  readonly firstMs: MonotonicMs;
  readonly lastMs: MonotonicMs;
  /** The time between the last two failures. */
  readonly gapMs: number;
}

/**
 * Records where a stream's loops have failed. A program that starts a new loop after each failure keeps asking for
 * messages, so nothing else tells the health check that it makes no progress.
 */
export class LoopFailures {
  #series = new WeakMap<PartitionTopicInfo, Series>();

  /** Called when a loop has failed, and has left messages of this partition unfinished. */
  add(partition: PartitionTopicInfo): void {
    const nowMs = performance.now();
    const { firstMs = nowMs, lastMs = nowMs } = this.#seriesOf(partition) ?? {};
    const { finishedOffset: offset, reader, resumptions } = partition;
    const times = { firstMs, lastMs: nowMs, gapMs: nowMs - lastMs };
    this.#series.set(partition, { offset, jumps: reader.jumps, resumptions, ...times });
  }

  clear(): void {
    this.#series = new WeakMap();
  }

  /**
   * Returns the time of the first failure if loops have failed at the partition's position for at least `minMs`, and
   * still do. Otherwise returns null.
   *
   * The time counts only up to the last failure, and the series ends when the next failure is overdue. After an outage,
   * the next window may be fine, although it will not move the position for an hour.
   */
  failingSince(partition: PartitionTopicInfo, minMs: number): MonotonicMs | null {
    const series = this.#seriesOf(partition);
    if (series === undefined || partition.isPaused) return null;
    const { firstMs, lastMs, gapMs } = series;
    const isOverdue = performance.now() - lastMs >= Math.max(minMs, 2 * gapMs);
    return lastMs - firstMs >= minMs && !isOverdue ? firstMs : null;
  }

  #seriesOf(partition: PartitionTopicInfo): Series | undefined {
    const series = this.#series.get(partition);
    const isCurrent =
      series?.offset === partition.finishedOffset &&
      series.jumps === partition.reader.jumps &&
      series.resumptions === partition.resumptions;
    return isCurrent ? series : undefined;
  }
}
