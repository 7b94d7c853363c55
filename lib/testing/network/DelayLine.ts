// Import the timers instead of using the globals, so that the servers keep running when a test installs fake timers.
import { performance } from 'node:perf_hooks';
import { clearTimeout, setTimeout } from 'node:timers';

interface WaitingAction {
  readonly action: () => void;
  readonly bytes: number;
  readonly dueMs: number;
}

/** A queue that runs each action after a delay, always in the order in which the actions were added. */
export class DelayLine {
  /** The actions that have not run yet, oldest first. */
  #waiting: WaitingAction[] = [];
  #waitingBytes = 0;
  #timer: NodeJS.Timeout | null = null;
  #isHeld = false;
  /** True while actions are being run. It prevents re-entrant runs when an action calls back into this queue. */
  #isRunning = false;

  /**
   * The total memory that the queued actions hold, which is the sum of the `bytes` arguments that were passed to
   * `push`.
   */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /**
   * True if a new action could not run immediately, because the queue is paused or earlier actions are still queued.
   */
  get isBlocked(): boolean {
    return this.#isHeld || this.#waiting.length > 0;
  }

  /**
   * Queues an action to run after `delayMs` and after all earlier actions. It runs synchronously if it has nothing to
   * wait for.
   * @param bytes - the memory that the action holds while it is queued
   */
  push(delayMs: number, bytes: number, action: () => void): void {
    const behindMs = this.#waiting.at(-1)?.dueMs ?? 0;
    const dueMs = Math.max(behindMs, performance.now() + delayMs);
    this.#waiting.push({ action, bytes, dueMs });
    this.#waitingBytes += bytes;
    this.#run();
  }

  /** Pauses the queue (true) or resumes it (false). On resuming, overdue actions run immediately. */
  hold(isHeld: boolean): void {
    if (isHeld === this.#isHeld) return;
    this.#isHeld = isHeld;
    this.#run();
  }

  clear(): void {
    this.#waiting = [];
    this.#waitingBytes = 0;
    this.#run();
  }

  #run(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      while (!this.#isHeld) {
        const [first] = this.#waiting;
        if (first === undefined || first.dueMs > performance.now()) break;
        this.#waiting.shift();
        this.#waitingBytes -= first.bytes;
        first.action();
      }
    } finally {
      this.#isRunning = false;
      this.#arm();
    }
  }

  #arm(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    const [first] = this.#waiting;
    if (first === undefined || this.#isHeld) return;
    this.#timer = setTimeout(() => this.#run(), Math.max(0, first.dueMs - performance.now()));
  }
}
