import type { Logger } from '../../common/logger';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';

interface TopicLimits {
  /** The size that would have fitted when a batch of the topic last blocked for too long. */
  readonly shrunk: number;
  /** The partitions whose limit has grown since then. */
  readonly grown: Map<number, number>;
}

/**
 * Makes batches smaller if their work blocks the event loop for so long that heartbeats are late. A connector has one
 * instance, so the limits outlast its loops and sessions.
 *
 * A limit shrinks for the whole topic, so that not every partition has to lose a session first. It grows for each
 * partition on its own, so that a fast partition cannot raise the limit of a slow one.
 */
export class BatchLimits {
  /** A block of this length endangers the session. Infinity if there is no session to lose. */
  readonly dangerousMs: number;
  readonly #logger: Logger;
  readonly #topics = new Map<string, TopicLimits>();

  constructor(dangerousMs: number, logger: Logger) {
    this.dangerousMs = dangerousMs;
    this.#logger = logger;
  }

  /** How many messages the next batch of this partition may have. */
  of({ topic, partition }: TopicPartition): number {
    const limits = this.#topics.get(topic);
    return limits === undefined ? Infinity : (limits.grown.get(partition) ?? limits.shrunk);
  }

  /** Called after each batch, with its longest block of the event loop. Aims at half of the dangerous time. */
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
