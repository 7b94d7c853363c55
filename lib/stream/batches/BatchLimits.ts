import type { Logger } from '../../common/logger';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';

interface TopicLimits {
  /**
   * The maximum number of messages in a batch of this topic. It is recomputed whenever the processing of a batch blocks
   * the event loop for too long.
   */
  readonly shrunk: number;
  /**
   * Higher batch size limits for individual partitions, by partition number. A partition gets an entry, which overrides
   * `shrunk`, when its batches are processed quickly again.
   */
  readonly grown: Map<number, number>;
}

/**
 * Makes batches smaller if processing them blocks the event loop for so long that heartbeats are late. The limits last
 * as long as the connector, even if the application restarts its iteration or a new group session begins.
 *
 * One slow batch lowers the limit for all partitions of its topic. Otherwise the session could time out once for every
 * partition. Limits are raised for each partition separately, so that a fast partition cannot raise the limit of a slow
 * one.
 */
export class BatchLimits {
  /**
   * If the event loop is blocked for this long, the group session may expire. Infinity if the connector has no session.
   */
  readonly dangerousMs: number;
  readonly #logger: Logger;
  readonly #topics = new Map<string, TopicLimits>();

  constructor(dangerousMs: number, logger: Logger) {
    this.dangerousMs = dangerousMs;
    this.#logger = logger;
  }

  /** Returns how many messages the next batch of this partition may have. */
  of({ topic, partition }: TopicPartition): number {
    const limits = this.#topics.get(topic);
    return limits === undefined ? Infinity : (limits.grown.get(partition) ?? limits.shrunk);
  }

  /**
   * Adjusts the batch size limit after a batch has been processed. `size` is its number of messages, and `blockedMs` is
   * the longest time for which it blocked the event loop. The new limit aims at a blocking time of half of
   * `dangerousMs`.
   */
  adjust(at: TopicPartition, size: number, blockedMs: number): void {
    const goalMs = this.dangerousMs / 2;
    if (blockedMs >= this.dangerousMs) {
      const shrunk = Math.max(1, Math.floor((size * goalMs) / blockedMs));
      if (this.#topics.size === 0) this.#warn(at, size, blockedMs, shrunk);
      this.#topics.set(at.topic, { shrunk, grown: new Map() });
      return;
    }
    if (size >= this.of(at) && 2 * blockedMs <= goalMs)
      this.#topics.get(at.topic)?.grown.set(at.partition, 2 * size);
  }

  #warn(at: TopicPartition, size: number, blockedMs: number, shrunk: number): void {
    this.#logger.warn(
      `the event loop was blocked for ${Math.round(blockedMs)} ms during a batch of ${keyOf(at)} (size ${size}), which delays ` +
        `heartbeats and can cost the session. Batches of this topic are limited to ${shrunk} or minMessages, whichever is more, ` +
        'until the work gets faster. Lower maxMessages, or run the work in a thread with forEachInThread',
    );
  }
}
