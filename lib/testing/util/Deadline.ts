// Import the timers instead of using the globals, so that the brokers keep running when a test installs fake timers.
import { clearImmediate, clearTimeout, setImmediate, setTimeout } from 'node:timers';

/** A restartable timeout. */
export class Deadline {
  #timer: NodeJS.Timeout | undefined;
  /**
   * The handle of the setImmediate call that runs the timeout's callback. When the timer fires, the callback is
   * deferred with setImmediate so that pending I/O is processed first.
   */
  #check: NodeJS.Immediate | undefined;

  /** True from `start` until `stop`, even after the timeout has fired. */
  get isRunning(): boolean {
    return this.#timer !== undefined;
  }

  /**
   * Starts the timeout, which calls the `passed` callback after `ms` milliseconds. Cancels the previous timeout, if
   * any.
   */
  start(ms: number, passed: () => void): void {
    this.stop();
    this.#timer = setTimeout(() => {
      // Let pending I/O run before the callback. A request such as a heartbeat may have arrived while the process was
      // busy, and handling it would restart this timeout.
      this.#check = setImmediate(passed);
    }, ms);
  }

  stop(): void {
    clearTimeout(this.#timer);
    clearImmediate(this.#check);
    this.#timer = undefined;
  }
}

/** The timer for the join phase of a rebalance, during which a classic group waits for its members to join. */
export class JoinWait {
  readonly #deadline = new Deadline();
  #isInitial = false;
  #hasNewMember = false;

  /** True during the initial rebalance delay, in which the group waits even if all known members have joined. */
  get isInitial(): boolean {
    return this.#isInitial;
  }

  start(timeoutMs: number, passed: () => void): void {
    this.#isInitial = false;
    this.#deadline.start(timeoutMs, passed);
  }

  /**
   * Starts the initial rebalance delay of a new or empty group. The delay lasts `delayMs`. If `memberJoined` is called
   * during that time, another delay follows, up to `timeoutMs` in total. The `passed` callback is called at the end.
   */
  startInitial(delayMs: number, timeoutMs: number, passed: () => void): void {
    this.#isInitial = true;
    this.#delay(delayMs, delayMs, Math.max(timeoutMs - delayMs, 0), passed);
  }

  memberJoined(): void {
    this.#hasNewMember = true;
  }

  stop(): void {
    this.#isInitial = false;
    this.#deadline.stop();
  }

  #delay(configuredMs: number, delayMs: number, remainingMs: number, passed: () => void): void {
    this.#deadline.start(delayMs, () => {
      if (!this.#hasNewMember || remainingMs === 0) {
        passed();
        return;
      }
      this.#hasNewMember = false;
      const nextMs = Math.min(configuredMs, remainingMs);
      this.#delay(configuredMs, nextMs, Math.max(remainingMs - delayMs, 0), passed);
    });
  }
}
