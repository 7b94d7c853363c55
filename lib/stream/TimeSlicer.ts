/** How long streams may deliver messages before they must yield to the event loop. */
const SLICE_MS = 3;
/**
 * If delivery has blocked the event loop for this long, the streams yield twice instead of once, so that timers get to
 * run. Yielding once with `setImmediate` is not always enough. After an I/O callback, Node runs `setImmediate`
 * callbacks before any timer.
 */
const LONG_SLICE_MS = 20;

interface Waiter {
  readonly stream: object;
  readonly resume: () => void;
}

/**
 * Makes the streams yield to the event loop regularly. Without that, iterating over already fetched messages would run
 * entirely in microtasks. It would starve ZooKeeper pings, heartbeats and the application's own timers.
 *
 * All streams share one time slice per iteration of the event loop, and check before each delivery whether it is over.
 * If ten streams could pass that check at the same moment, ten messages would be processed without a break. So only one
 * stream, called the holder, may deliver at a time.
 *
 * The holder keeps that right until the microtask queue is empty, which means that it is waiting for something, such as
 * I/O. The next stream then becomes the holder.
 */
export class TimeSlicer {
  /** The instance that all connectors in the process use, because they share one event loop. */
  static readonly shared = new TimeSlicer();

  /** The value of Date.now() at the start of the current time slice. */
  #sliceStartMs = 0;
  /** The `setImmediate` callback that will end the current time slice. Null if no such callback is scheduled. */
  #pendingSlice: (() => void) | null = null;
  #isSecondYield = false;
  #holder: object | null = null;
  #heldSinceMs = 0;
  /**
   * True if the delivering stream has only just been resumed after a call of `wait`. That stream may deliver one
   * message or batch even if the time slice is used up.
   */
  #isResumed = false;
  /** The streams that wait for permission to deliver, in the order in which they began to wait. */
  readonly #waiting: Waiter[] = [];
  /** The total time that all streams have spent delivering. `#heldMs` has the time of each stream. */
  #totalHeldMs = 0;
  readonly #heldMs = new WeakMap<object, number>();

  /**
   * Returns true if the stream may deliver a message now. If the result is false, the stream must call `wait`.
   *
   * @param wasIdle - true if the stream has just been waiting for messages. It may then start a new time slice without
   *   yielding first.
   */
  admits(stream: object, nowMs: number, wasIdle: boolean): boolean {
    if (this.#holder === stream) {
      const isResumed = this.#isResumed;
      this.#isResumed = false;
      return isResumed || !this.#isSliceOver(nowMs);
    }
    if (this.#holder !== null || this.#waiting.length > 0) return false;
    if (wasIdle && this.#pendingSlice === null) this.#sliceStartMs = nowMs;
    if (this.#isSliceOver(nowMs)) return false;
    this.#hold(stream, nowMs);
    return true;
  }

  /** Calls `resume` when the stream may deliver. Streams that are already waiting come first. */
  wait(stream: object, resume: () => void): void {
    this.#waiting.push({ stream, resume });
    // Schedule the `setImmediate` callback even if one seems to be pending. If a test's fake timers have dropped the
    // pending callback, every connector in the process would otherwise hang from then on.
    this.#scheduleSlice();
  }

  /**
   * Returns the total time for which other streams have occupied the event loop. Each delivery is measured only until
   * the application first waits for I/O. Processing after that wait is not included.
   */
  heldByOthersMs(stream: object): number {
    return this.#totalHeldMs - (this.#heldMs.get(stream) ?? 0);
  }

  /**
   * Returns true if the time slice is used up. It also counts as used up if the clock was set back, because the elapsed
   * time is then unknown.
   */
  #isSliceOver(nowMs: number): boolean {
    return nowMs - this.#sliceStartMs >= SLICE_MS || nowMs < this.#sliceStartMs;
  }

  #hold(stream: object, nowMs: number): void {
    this.#holder = stream;
    this.#heldSinceMs = nowMs;
    if (this.#pendingSlice === null) this.#scheduleSlice();
    afterMicrotasks(this.#onHolderWaits);
  }

  /**
   * Lets the next waiting stream deliver. Called when the current stream has no more microtasks to run.
   *
   * If the current stream is read through `toReadable`, its message may not have reached the application yet, because a
   * Node `Readable` passes it on in a `process.nextTick` callback. So the next stream starts one tick later.
   */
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

  /**
   * Schedules the start of the next time slice with `setImmediate`. A callback that was scheduled earlier becomes a
   * no-op.
   */
  #scheduleSlice(): void {
    const startSlice = (): void => {
      if (this.#pendingSlice !== startSlice) return;
      const nowMs = Date.now();
      this.#pendingSlice = this.#holder = null;
      this.#isSecondYield = !this.#isSecondYield && nowMs - this.#sliceStartMs >= LONG_SLICE_MS;
      if (this.#isSecondYield) {
        this.#scheduleSlice();
        return;
      }
      this.#sliceStartMs = nowMs;
      this.#resumeNext(nowMs);
    };
    this.#pendingSlice = startSlice;
    setImmediate(startSlice);
  }
}

/**
 * Runs the callback once the microtask queue is empty. This works because a `nextTick` callback that is scheduled from
 * a microtask runs only after all other microtasks.
 */
function afterMicrotasks(callback: () => void): void {
  void Promise.resolve().then(() => process.nextTick(callback));
}
