import type { MonotonicMs } from './delay';
import type { Lease, Moment } from './lease';

/** The two clocks may differ by less than this at the end of a lease without a clock change. */
const MIN_JUMP_MS = 50;

/** How often per timeout the timer fires, to see whether the event loop is blocked. */
const CHECKS_PER_TIMEOUT = 16;

export interface SessionLeaseEvents {
  /** The lease has expired. Called a little late, because timers are late when the event loop is busy. */
  over(): void;
  /**
   * The lease has expired only by the wall clock: the clock was changed, or the machine was suspended. Called once
   * per renewal.
   */
  clockJumped(): void;
}

/**
 * How long a session is certain to be alive, by two clocks. The lease expires when either of them says so. With only the
 * monotonic clock, the old session would continue after the machine wakes up. With only the wall clock, setting it back
 * would prolong the session.
 */
export class SessionLease implements Lease {
  /** When it ends; 0 if it is over. */
  validUntilMs: MonotonicMs = 0;
  /** When it ends, by Date.now(); 0 if it is over. */
  endsAtMs = 0;
  /** When the last request that renewed it was sent; null before the first. */
  renewedAtMs: MonotonicMs | null = null;
  readonly #events: SessionLeaseEvents;
  /** Since the last renewal. */
  #blocks = new EventLoopBlocks();
  /** Fires in steps up to `validUntilMs`. */
  #timer: NodeJS.Timeout | undefined;
  #hasReportedJump = false;
  /** Called at the next renewal. */
  readonly #waiting = new Set<() => void>();
  /** Called at the next renewal, or at the end. */
  readonly #undecided: (() => void)[] = [];

  constructor(events: SessionLeaseEvents) {
    this.#events = events;
  }

  get isOver(): boolean {
    return performance.now() >= this.validUntilMs;
  }

  get isValid(): boolean {
    return !this.isOver && Date.now() < this.endsAtMs;
  }

  /**
   * How long the event loop has been blocked since the last renewal, in blocks of at least `minMs`. While it is blocked,
   * no response can renew the lease.
   */
  blockedMs(minMs: number): number {
    return this.#blocks.totalMs(minMs);
  }

  whenValid(callback: () => void): void {
    this.#waiting.add(callback);
    this.check();
  }

  /**
   * After a blocked event loop, the lease may have expired although the response that renews it is waiting in the socket.
   * Resolves when it has been renewed or ended, which takes at most a turn of the event loop; at once if it has not expired.
   */
  async untilDecided(): Promise<void> {
    if (this.#isUndecided) await new Promise<void>((resolve) => this.#undecided.push(resolve));
  }

  /** Extends the lease. The leader started the session's timeout at this moment or later. */
  extend(from: Moment, timeoutMs: number): void {
    this.renewedAtMs = from.ms;
    this.validUntilMs = from.ms + timeoutMs;
    this.endsAtMs = from.wallMs + timeoutMs;
    this.#hasReportedJump = false;
    this.#blocks = new EventLoopBlocks();
    this.#watch(timeoutMs / CHECKS_PER_TIMEOUT);
    this.#decide();
    this.check();
    if (!this.isValid) return;
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const callback of waiting) callback();
  }

  /** Reports it if only the wall clock says that the lease has expired. */
  check(): void {
    if (this.#hasReportedJump || this.isValid) return;
    if (this.validUntilMs - performance.now() < MIN_JUMP_MS) return;
    this.#hasReportedJump = true;
    this.#events.clockJumped();
  }

  end(): void {
    this.validUntilMs = 0;
    this.endsAtMs = 0;
    clearTimeout(this.#timer);
    this.#waiting.clear();
    this.#decide();
  }

  get #isUndecided(): boolean {
    return this.validUntilMs !== 0 && this.isOver;
  }

  #decide(): void {
    for (const resolve of this.#undecided.splice(0)) resolve();
  }

  #watch(stepMs: number): void {
    clearTimeout(this.#timer);
    const waitMs = Math.min(stepMs, Math.max(0, this.validUntilMs - performance.now()));
    this.#timer = setTimeout(() => {
      this.#blocks.note();
      if (!this.isOver) {
        this.#watch(stepMs);
        return;
      }
      // Wait one more turn: a response that is already in the socket may renew the lease.
      setImmediate(() => {
        if (this.#isUndecided) this.#events.over();
      });
    }, waitMs);
  }
}

/**
 * Tells a blocked event loop from one that is only busy. Its owner calls `note` from a timer: work in short turns lets
 * that timer fire, and so is split into many short stretches.
 */
class EventLoopBlocks {
  /** How long the event loop was active between two calls of `note`. */
  readonly #stretchesMs: number[] = [];
  #noted = performance.eventLoopUtilization();

  note(): void {
    this.#stretchesMs.push(this.#currentMs());
    this.#noted = performance.eventLoopUtilization();
  }

  /** The sum of the stretches of at least this length, including the current one. */
  totalMs(minMs: number): number {
    const blocks = [...this.#stretchesMs, this.#currentMs()].filter((ms) => ms >= minMs);
    return blocks.reduce((sum, ms) => sum + ms, 0);
  }

  #currentMs(): number {
    // Fake timers replace this function with one that returns nothing.
    const used = performance.eventLoopUtilization(this.#noted) as { active: number } | undefined;
    return used?.active ?? 0;
  }
}
