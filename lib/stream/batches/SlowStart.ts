import type { TopicPartition } from '../../common/types';
import { fittingSize, type MeasuredBatch } from './SizeLimit';

/** The size of a topic's first batch. It fits a drain timeout of 25 s if a message takes up to 780 ms. */
const FIRST_SIZE = 32;

/**
 * Limits the first batches of each topic, until measurements show that larger ones fit. The other limits cut only after
 * a batch has taken too long, and a deploy during that batch would repeat it.
 *
 * This limit never falls. Cuts are left to the other limits, which also find out whether they help.
 */
export class SlowStart {
  readonly #sizes = new Map<string, number>();

  of({ topic }: TopicPartition): number {
    return this.#sizes.get(topic) ?? FIRST_SIZE;
  }

  /** Returns true until a batch of the topic has been completed. */
  isUnmeasured({ topic }: TopicPartition): boolean {
    return !this.#sizes.has(topic);
  }

  /** Records a complete batch that is no reason to raise the limit. */
  hold(at: TopicPartition): void {
    this.#sizes.set(at.topic, this.of(at));
  }

  /**
   * Raises the limit after a complete batch, to the size that is expected to meet both goals. The size at least
   * doubles, because the measured times may be a fixed cost per batch.
   */
  grow({ at, size, tookMs, blockedMs }: MeasuredBatch, tookGoalMs: number, blockedGoalMs: number): void {
    const fitting = Math.min(
      fittingSize(size, tookMs, tookGoalMs),
      fittingSize(size, blockedMs, blockedGoalMs),
    );
    this.#sizes.set(at.topic, Math.max(this.of(at), 2 * size, fitting));
  }
}
