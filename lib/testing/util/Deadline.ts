// Not the global timers: a test that fakes those must not stop the brokers.
import { clearImmediate, clearTimeout, setImmediate, setTimeout } from 'node:timers';

/** One timer that can be restarted. */
export class Deadline {
  #timer: NodeJS.Timeout | undefined;
  /** Runs between the timer and the callback. */
  #check: NodeJS.Immediate | undefined;

  /** True from `start` until `stop`. */
  get isRunning(): boolean {
    return this.#timer !== undefined;
  }

  /** Calls `passed` after `ms` milliseconds, instead of any callback that is still pending. */
  start(ms: number, passed: () => void): void {
    this.stop();
    this.#timer = setTimeout(() => {
      // Requests that arrived while this process was busy are read first: they may extend the deadline.
      this.#check = setImmediate(passed);
    }, ms);
  }

  stop(): void {
    clearTimeout(this.#timer);
    clearImmediate(this.#check);
    this.#timer = undefined;
  }
}

/** How long a group waits for its members to join. */
export class JoinWait {
  readonly #deadline = new Deadline();
  #isInitial = false;
  #hasNewMember = false;

  /** True while a new group waits for its initial delay, even if all known members have joined. */
  get isInitial(): boolean {
    return this.#isInitial;
  }

  start(timeoutMs: number, passed: () => void): void {
    this.#isInitial = false;
    this.#deadline.start(timeoutMs, passed);
  }

  /** Waits `delayMs`, and again if a member joins meanwhile, but never longer than `timeoutMs` in total. */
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
