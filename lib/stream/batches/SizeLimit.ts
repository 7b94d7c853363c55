import type { TopicPartition } from '../../common/types';

/** What has been measured while the application processed one batch. */
export interface MeasuredBatch {
  readonly at: TopicPartition;
  readonly size: number;
  /** How long the processing took. */
  readonly tookMs: number;
  /** The longest time for which the event loop was blocked meanwhile. */
  readonly blockedMs: number;
}

/**
 * A decision about the batch size is kept for this many times as long as the batch took that led to it. Trying the
 * other size again then costs a few percent of the time.
 */
export const KEPT_BATCHES = 100;
/** A smaller batch counts as no shorter if it takes at least this fraction of the time of the larger one. */
export const NO_SHORTER = 0.8;

/**
 * The result of one cut: the maximum number of messages in the batches of a topic.
 *
 * A cut applies to all partitions, or each of them would have to overrun a time limit first. Later changes apply to
 * one partition, so that a fast partition cannot raise the limit of a slow one.
 */
export class SizeLimit {
  readonly #first: number;
  readonly #changed = new Map<number, number>();

  constructor(size = Infinity) {
    this.#first = size;
  }

  of({ partition }: TopicPartition): number {
    return this.#changed.get(partition) ?? this.#first;
  }

  set({ partition }: TopicPartition, size: number): void {
    this.#changed.set(partition, size);
  }

  /** Doubles the partition's limit if this batch has reached it. */
  double({ at, size }: MeasuredBatch): void {
    if (size >= this.of(at)) this.set(at, 2 * size);
  }
}

/** Returns how many messages fit into `goalMs`, if `size` messages take `ms`. The result is at least 1. */
export function fittingSize(size: number, ms: number, goalMs: number): number {
  return Math.max(1, Math.floor((size * goalMs) / ms));
}
