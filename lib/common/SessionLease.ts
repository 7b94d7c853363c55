import type { MonotonicMs } from './delay';
import type { Lease, Moment } from './lease';

/**
 * The wall clock and the monotonic clock always differ a little, and that must not be reported as a clock jump. So when
 * the lease has expired by the wall clock, a jump is reported only if at least this much time is left by the monotonic
 * clock.
 */
const MIN_JUMP_MS = 50;

/**
 * How many times per session timeout a timer checks whether the session may have expired. The checks are frequent
 * because they also detect a blocked event loop, which makes the timer fire late.
 */
const CHECKS_PER_TIMEOUT = 16;

export interface SessionLeaseEvents {
  /** Called when the lease has expired by the monotonic clock. The call may be late if the event loop is busy. */
  over(): void;
  /**
   * Called when the lease has expired by the wall clock but not by the monotonic clock, which means that the system
   * time was changed or the machine was suspended. It is not called again until the lease has been renewed.
   */
  clockJumped(): void;
}

/**
 * Tracks the lease of a session: the period in which the session cannot have expired on the server. The lease expires
 * as soon as either the monotonic clock or the wall clock says so. Both are needed, because the monotonic clock stops
 * while the machine is suspended, and the wall clock can be set back.
 */
export class SessionLease implements Lease {
  /** The `performance.now()` time at which the lease expires. It is 0 before the first renewal and after `end`. */
  validUntilMs: MonotonicMs = 0;
  /** The `Date.now()` time at which the lease expires. It is 0 before the first renewal and after `end`. */
  endsAtMs = 0;
  /**
   * The time at which the request that last confirmed the session was sent. The lease lasts for one session timeout
   * from this time. Null until the session is first confirmed.
   */
  renewedAtMs: MonotonicMs | null = null;
  readonly #events: SessionLeaseEvents;
  /** Measures how long the event loop has been blocked since the last renewal. */
  #blocks = new EventLoopBlocks();
  /** The timer that checks periodically whether the lease has expired. */
  #timer: NodeJS.Timeout | undefined;
  #hasReportedJump = false;
  /** The callbacks from `whenValid`, which are called when the lease is next renewed. */
  readonly #waiting = new Set<() => void>();
  /** The resolve functions of pending `untilDecided` calls. They are called when the lease is renewed or ended. */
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
   * Returns how long the event loop has been blocked since the session was last confirmed, counting only stalls of at
   * least `minMs`. A long stall can explain a lost session, because no heartbeat response can be read during it.
   */
  blockedMs(minMs: number): number {
    return this.#blocks.totalMs(minMs);
  }

  /**
   * If this process has neither worked nor run its timers for `minMs` since the session was last confirmed, returns the
   * words that say so. Otherwise returns null.
   */
  suspension(minMs: number): string | null {
    const ms = this.#blocks.longestIdleMs;
    if (ms < minMs) return null;
    return `this process did not run for ${(ms / 1000).toFixed(1)} s, as after SIGSTOP or in a paused container`;
  }

  whenValid(callback: () => void): void {
    this.#waiting.add(callback);
    this.check();
  }

  /**
   * Waits until it is clear whether the session is lost. Normally the promise resolves immediately.
   *
   * The exception is just after the event loop was blocked. The session timeout may have passed, while a heartbeat
   * response that confirms the session is waiting unread in the socket. The promise then resolves once the session has
   * been confirmed or given up, which takes at most one iteration of the event loop.
   */
  async untilDecided(): Promise<void> {
    if (this.#isUndecided) await new Promise<void>((resolve) => this.#undecided.push(resolve));
  }

  /**
   * Renews the lease until `timeoutMs` after `from`. The server must have restarted the session timeout at `from` or
   * later.
   */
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

  /** Calls `clockJumped` if the lease has expired by the wall clock but not by the monotonic clock. */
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
      // Before reporting the expiry, let the event loop read its sockets once more. A response that confirms the
      // session may have arrived without having been read.
      setImmediate(() => {
        if (this.#isUndecided) this.#events.over();
      });
    }, waitMs);
  }
}

type Stretch = Readonly<Record<'active' | 'idle', number>>;

/**
 * Measures how long the event loop was blocked by synchronous code. The owner must call `note` from a periodic timer.
 * An event loop that is merely busy with many short tasks runs that timer on time. So a long gap between two calls of
 * `note` means that the event loop was blocked.
 */
class EventLoopBlocks {
  /** How long the event loop was busy and idle between consecutive calls of `note`, with one entry per call. */
  readonly #stretches: Stretch[] = [];
  #noted = performance.eventLoopUtilization();

  get longestIdleMs(): number {
    return Math.max(...[...this.#stretches, this.#current()].map(({ idle }) => idle));
  }

  note(): void {
    this.#stretches.push(this.#current());
    this.#noted = performance.eventLoopUtilization();
  }

  /**
   * Returns the total time for which the event loop was blocked, up to now. Stalls shorter than `minMs` do not count.
   */
  totalMs(minMs: number): number {
    const blocks = [...this.#stretches, this.#current()].filter(({ active }) => active >= minMs);
    return blocks.reduce((sum, { active }) => sum + active, 0);
  }

  #current(): Stretch {
    // The result can be undefined in tests, because fake timers replace `eventLoopUtilization` with a stub.
    const used = performance.eventLoopUtilization(this.#noted) as Stretch | undefined;
    return used ?? { active: 0, idle: 0 };
  }
}
