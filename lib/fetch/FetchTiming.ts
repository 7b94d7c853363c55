import { backoff } from '../common/backoff';
import type { LeftOut } from './FetchOrder';

/** The longest wait of a fetch that leaves out partitions: they must not wait for messages of the others. */
export const SHORT_WAIT_MS = 10;
/** If a response without messages arrives sooner than this, a pause follows. */
const MIN_ROUND_MS = 10;
/** These pauses grow to the time that a fetch waits for messages by default. */
const EMPTY_BACKOFF = { firstMs: MIN_ROUND_MS, maxMs: 100 };
/**
 * A session makes fetches cheap for the client, but the broker still visits every partition in each of them. Without a
 * pause of 1 ms for this many partitions, it would get more fetches and work harder than without sessions.
 */
const PARTITIONS_PER_MS = 100;
/** After a response without messages, that pause is up to three times as long, but at most this much longer. */
const MAX_IDLE_EXTRA_MS = 25;

/** Decides how long the broker waits for messages in each fetch, and how long a fetcher pauses after it. */
export class FetchTiming {
  /** `fetch.wait.max.ms` */
  readonly #fullWaitMs: number;
  /** How many responses in a row were empty and arrived at once. */
  #instantRounds = 0;
  /** How many fetches have brought nothing since a stream last had space. While one is full, each waits longer. */
  #emptyRounds = 0;

  constructor(fullWaitMs: number) {
    this.#fullWaitMs = fullWaitMs;
  }

  onSpace(): void {
    this.#emptyRounds = 0;
  }

  waitMs(leftOut: LeftOut): number {
    if (leftOut === 'nothing') return this.#fullWaitMs;
    return backoff(leftOut === 'full' ? this.#emptyRounds : 0, {
      firstMs: SHORT_WAIT_MS,
      maxMs: this.#fullWaitMs,
    });
  }

  /**
   * The pause after a response.
   *
   * @param hasMoved - whether there was anything new
   * @param caughtUpCount - the number of partitions in the session; 0 without one, or if there is a backlog
   */
  pauseMs(hasMoved: boolean, tookMs: number, caughtUpCount: number): number {
    this.#emptyRounds = hasMoved ? 0 : this.#emptyRounds + 1;
    const busyMs = Math.floor(caughtUpCount / PARTITIONS_PER_MS);
    const restMs = hasMoved ? busyMs : busyMs + Math.min(2 * busyMs, MAX_IDLE_EXTRA_MS);
    if (!hasMoved && tookMs < MIN_ROUND_MS)
      return Math.max(restMs, backoff(this.#instantRounds++, EMPTY_BACKOFF));
    this.#instantRounds = 0;
    return restMs;
  }
}
