import type { MonotonicMs } from '../common/delay';
import { ResponseTimer } from '../common/ResponseTimer';
import { WARN_AFTER_MS } from './StalledPartitions';

/** A response is slow if it is still arriving this long after its first byte. */
export const SLOW_RESPONSE_MS = 30_000;

interface PendingFetchListener {
  /** Called when the next byte has been overdue for `WARN_AFTER_MS`. */
  readonly onSilent: () => void;
  /** Called whenever more of a slow response arrives. */
  readonly onSlow: () => void;
}

/** Follows the response to one fetch, to tell a silent broker from a slow link. */
export class PendingFetch {
  readonly #listener: PendingFetchListener;
  #dueMs: MonotonicMs;
  readonly #silence: ResponseTimer;
  /** Runs from the first byte on. */
  #transfer: ResponseTimer | null = null;

  /** @param waitMs - how long the broker may wait for messages before it responds */
  constructor(waitMs: number, listener: PendingFetchListener) {
    this.#listener = listener;
    this.#dueMs = performance.now() + waitMs;
    this.#silence = new ResponseTimer(waitMs + WARN_AFTER_MS, listener.onSilent);
  }

  /** The time from which silence counts: the end of the broker's wait, or the arrival of the last byte. */
  get dueMs(): MonotonicMs {
    return this.#dueMs;
  }

  get hasBegun(): boolean {
    return this.#transfer !== null;
  }

  /** Takes note that a part of the response has arrived. */
  readonly progress = (): void => {
    this.#dueMs = performance.now();
    this.#silence.restart(WARN_AFTER_MS);
    this.#transfer ??= new ResponseTimer(SLOW_RESPONSE_MS, () => undefined);
    if (this.#transfer.leftMs === 0) this.#listener.onSlow();
  };

  end(): void {
    this.#silence.clear();
    this.#transfer?.clear();
  }
}
