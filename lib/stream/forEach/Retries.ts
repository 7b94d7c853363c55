import { delay, type MonotonicMs } from '../../common/delay';
import { afterFailure, type FailedAttempt, type FailureOptions, type Reaction } from './afterFailure';
import type { Slots } from './Slots';

export const RETRY_BACKOFF = { firstMs: 100, maxMs: 30_000 };
/** For how long a drain still starts the retries of overtaken tasks. An outage delays the drain by about this much. */
const DRAIN_RETRIES_MS = 2_000;

/**
 * Whether a task may be retried. The mode changes only in `#enter`, and only to one further down this list.
 *
 * - `allowed`: the options `retries` and `retryDelayMs` decide alone.
 * - `limited`: a rebalance or shutdown is waiting, but the task holds up the commit of later messages. It keeps the
 *   retries that are due by `endMs`. The first one that is due later ends them.
 * - `ended`: no retry starts, and every wait ends at once. This follows any other drain, a seek, the loss of the
 *   partition, and a failure of the loop, unless the task comes before the failed message in its partition.
 */
type Mode =
  { readonly name: 'allowed' | 'ended' } | { readonly name: 'limited'; readonly endMs: MonotonicMs };

/** The situation of a task whose partition is being stopped by a rebalance or shutdown, or whose loop was aborted. */
export interface Drain {
  /** When the partition's tasks were first told to stop. Null if they have not been told yet. */
  readonly startMs: MonotonicMs | null;
  /** True if the member still owns the partition and will commit it, and the loop is neither paused nor ending. */
  readonly willCommit: boolean;
  /** True if later messages have started, and could be committed once this task is done. */
  readonly isOvertaken: boolean;
  /** See `Task.mayReturnEarly`. */
  readonly mayReturnEarly: boolean;
}

/**
 * Decides whether and when one task is retried, also during a rebalance (see `keepsRetries`). The task's partition only
 * reports what has happened, and `runTask` only carries out what is decided here.
 */
export class Retries {
  #mode: Mode = { name: 'allowed' };
  /** Aborted when the mode becomes `ended`. */
  readonly #ended = new AbortController();
  #attempt = 1;
  #isSleeping = false;
  /** When the latest sleep ends, or has ended. */
  #dueMs: MonotonicMs = 0;

  /** The number of the current or next attempt at the task's first message, starting at 1. */
  get attempt(): number {
    return this.#attempt;
  }

  get isSleeping(): boolean {
    return this.#isSleeping;
  }

  /** Called when the task has made progress, so that its next message gets all attempts. */
  resetAttempts(): void {
    this.#attempt = 1;
  }

  /** Decides what follows a failed attempt. See `afterFailure` for what it throws. */
  reactTo(failed: Omit<FailedAttempt, 'attempt' | 'mayRetry'>, options: FailureOptions): Reaction {
    return afterFailure({ ...failed, attempt: this.#attempt, mayRetry: this.#mayRetry() }, options);
  }

  /** Waits for a retry's delay, and then for a free slot. Resolves with false as soon as the retries end. */
  async waitForNextAttempt(delayMs: number, slots: Pick<Slots, 'lendDuring'>): Promise<boolean> {
    this.#attempt += 1;
    await slots.lendDuring(() => this.sleep(delayMs), this.#ended.signal);
    return this.#mayRetry();
  }

  /** Puts off the next call by `ms` milliseconds. Resolves with false as soon as the retries end. */
  async sleep(ms: number): Promise<boolean> {
    this.#isSleeping = true;
    this.#dueMs = performance.now() + ms;
    this.#endIfTooLate();
    await delay(ms, this.#ended.signal);
    this.#isSleeping = false;
    return this.#mayRetry();
  }

  /**
   * Returns true if a retry that is due may call the callback. A drain is judged again, because an earlier message may
   * have failed during the delay, so that the commit no longer waits for this one.
   *
   * @param drain - null while the partition is being read
   */
  allowsCall(drain: Drain | null): boolean {
    return this.#mayRetry() && (drain === null || keepsRetries(drain));
  }

  /** Limits or ends the retries. Called when a drain begins, and when the task starts during one. */
  followDrain(drain: Drain): void {
    if (drain.startMs === null || !keepsRetries(drain)) this.end();
    else this.#enter({ name: 'limited', endMs: drain.startMs + DRAIN_RETRIES_MS });
    this.#endIfTooLate();
  }

  end(): void {
    this.#enter({ name: 'ended' });
  }

  #mayRetry(): boolean {
    return this.#mode.name !== 'ended';
  }

  #endIfTooLate(): void {
    if (this.#mode.name === 'limited' && this.#dueMs > this.#mode.endMs) this.end();
  }

  #enter(mode: Mode): void {
    if (this.#mode.name === 'ended') return;
    this.#mode = mode;
    if (mode.name === 'ended') this.#ended.abort();
  }
}

/**
 * The rule for retries during a rebalance or shutdown. A task keeps them only if giving it up would repeat the messages
 * that have overtaken it. A callback that watches `draining` has asked to be stopped, so its task never does.
 */
function keepsRetries({ willCommit, isOvertaken, mayReturnEarly }: Drain): boolean {
  return willCommit && isOvertaken && !mayReturnEarly;
}
