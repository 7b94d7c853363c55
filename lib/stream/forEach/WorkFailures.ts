import type { MonotonicMs } from '../../common/delay';
import type { Logger } from '../../common/logger';
import { keyOf } from '../../common/partitionNames';
import type { TaskPlace } from './SlowTasks';

/**
 * Each kind of warning is logged at most once per topic in this interval, because an outage can make thousands of calls
 * fail per second. The limit is per topic so that the failures of one topic do not hide those of another.
 */
const WARN_EVERY_MS = 10_000;

type Consequence = 'is retried' | 'goes to onFailure';

/**
 * Counts and logs the errors that a connector's `forEach` callbacks throw. An error that is handled by a retry or by
 * `onFailure` would otherwise go unnoticed.
 */
export class WorkFailures {
  readonly #totals = { failedCalls: 0, retries: 0, failedMessages: 0 };
  readonly #logger: Logger;
  /** For each kind of warning and topic, when it was last logged and how often it has been suppressed since. */
  readonly #warnings = new Map<string, { readonly atMs: MonotonicMs; omitted: number }>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  get totals(): Readonly<Record<'failedCalls' | 'retries' | 'failedMessages', number>> {
    return this.#totals;
  }

  callFailed(): void {
    this.#totals.failedCalls += 1;
  }

  /** Counts and logs a retry. Called before the retry's delay begins. */
  retrying(at: TaskPlace, error: unknown): void {
    this.#totals.retries += 1;
    this.#warn('is retried', at, error);
  }

  /** Counts and logs that `count` messages are about to be passed to `onFailure`. */
  givingUp(at: TaskPlace, error: unknown, count: number): void {
    this.#totals.failedMessages += count;
    this.#warn('goes to onFailure', at, error);
  }

  #warn(consequence: Consequence, at: TaskPlace, error: unknown): void {
    const atMs = performance.now();
    const key = `${consequence}: ${at.topic}`;
    const last = this.#warnings.get(key);
    if (last !== undefined && atMs - last.atMs < WARN_EVERY_MS) {
      last.omitted += 1;
      return;
    }
    this.#warnings.set(key, { atMs, omitted: 0 });
    const omitted =
      last !== undefined && last.omitted > 0
        ? ` (similar warnings suppressed since the last one: ${last.omitted})`
        : '';
    this.#logger.warn(
      `processing failed for the message at offset ${at.offset} of ${keyOf(at)}, so it ${consequence}${omitted}`,
      { error },
    );
  }
}
