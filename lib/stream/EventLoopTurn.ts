/** How long messages may be delivered before the event loop gets a turn. */
const SLICE_MS = 3;
/**
 * After a slice of this length, the event loop turns twice. A slice that began in an I/O callback is followed by
 * `setImmediate` directly, with no timers in between.
 */
const LONG_SLICE_MS = 20;

interface Waiter {
  readonly stream: object;
  readonly resume: () => void;
}

/**
 * Lets timers and sockets run while messages are delivered. A loop over messages that are ready never leaves the
 * microtask queue by itself, which would starve pings, heartbeats and the application's own timers.
 *
 * All streams share one time slice per turn of the event loop, and only one of them, the holder, delivers at a time.
 * Otherwise each would take a message before the work on any has begun, and their times would add up. The holder
 * changes when the microtask queue is empty, which means that its work waits for something.
 */
export class EventLoopTurn {
  /** All connectors use this instance, because they share the event loop. */
  static readonly shared = new EventLoopTurn();

  /** Date.now() at the start of the slice. */
  #sliceStartMs = 0;
  /** The callback that ends the slice; null if nothing has been delivered since the last turn. */
  #pendingTurn: (() => void) | null = null;
  #isSecondTurn = false;
  #holder: object | null = null;
  #heldSinceMs = 0;
  /** Whether the holder has just been resumed. It then delivers once, however little of the slice is left. */
  #isResumed = false;
  /** The first has waited longest. */
  readonly #waiting: Waiter[] = [];
  /** How long streams have been the holder, in all and for each. */
  #totalHeldMs = 0;
  readonly #heldMs = new WeakMap<object, number>();

  /**
   * Whether the stream may deliver now. If not, it must `wait`.
   *
   * @param wasIdle - whether the stream has just been waiting for messages. It may then start a slice without a turn.
   */
  admits(stream: object, nowMs: number, wasIdle: boolean): boolean {
    if (this.#holder === stream) {
      const isResumed = this.#isResumed;
      this.#isResumed = false;
      return isResumed || !this.#isSliceOver(nowMs);
    }
    if (this.#holder !== null || this.#waiting.length > 0) return false;
    if (wasIdle && this.#pendingTurn === null) this.#sliceStartMs = nowMs;
    if (this.#isSliceOver(nowMs)) return false;
    this.#hold(stream, nowMs);
    return true;
  }

  /** Calls back when the stream may deliver, after all streams that already wait. */
  wait(stream: object, resume: () => void): void {
    this.#waiting.push({ stream, resume });
    // Even if a turn is pending: the fake timers of a test may have dropped it, which would stop all later connectors.
    this.#scheduleTurn();
  }

  /** How long other streams have occupied the event loop so far. This leaves out what their work computes after waiting for I/O. */
  heldByOthersMs(stream: object): number {
    return this.#totalHeldMs - (this.#heldMs.get(stream) ?? 0);
  }

  /** If the clock was set back, the elapsed time is unknown, so the slice ends too. */
  #isSliceOver(nowMs: number): boolean {
    return nowMs - this.#sliceStartMs >= SLICE_MS || nowMs < this.#sliceStartMs;
  }

  #hold(stream: object, nowMs: number): void {
    this.#holder = stream;
    this.#heldSinceMs = nowMs;
    if (this.#pendingTurn === null) this.#scheduleTurn();
    afterMicrotasks(this.#onHolderWaits);
  }

  /** Another stream waits one tick longer, because the reader of `toReadable` gets its message only then. */
  readonly #onHolderWaits = (): void => {
    if (this.#waiting.length > 0) afterMicrotasks(this.#passOn);
    else this.#passOn();
  };

  readonly #passOn = (): void => {
    const nowMs = Date.now();
    if (this.#holder !== null && nowMs > this.#heldSinceMs) {
      const heldMs = nowMs - this.#heldSinceMs;
      this.#totalHeldMs += heldMs;
      this.#heldMs.set(this.#holder, (this.#heldMs.get(this.#holder) ?? 0) + heldMs);
    }
    this.#holder = null;
    this.#isResumed = false;
    if (!this.#isSliceOver(nowMs)) this.#resumeNext(nowMs);
  };

  #resumeNext(nowMs: number): void {
    const next = this.#waiting.shift();
    if (next === undefined) return;
    this.#hold(next.stream, nowMs);
    this.#isResumed = true;
    next.resume();
  }

  /** Replaces a turn that is pending. */
  #scheduleTurn(): void {
    const turn = (): void => {
      if (this.#pendingTurn !== turn) return;
      const nowMs = Date.now();
      this.#pendingTurn = this.#holder = null;
      this.#isSecondTurn = !this.#isSecondTurn && nowMs - this.#sliceStartMs >= LONG_SLICE_MS;
      if (this.#isSecondTurn) {
        this.#scheduleTurn();
        return;
      }
      this.#sliceStartMs = nowMs;
      this.#resumeNext(nowMs);
    };
    this.#pendingTurn = turn;
    setImmediate(turn);
  }
}

/** A callback that a microtask gives to `nextTick` runs only when there are no more microtasks. */
function afterMicrotasks(callback: () => void): void {
  void Promise.resolve().then(() => process.nextTick(callback));
}
