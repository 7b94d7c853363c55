import { delay } from '../../../common/delay';

/** The part of a stream that shows whether the application is still reading from it. */
export interface PolledStream {
  readonly threadId: string;
  /** The stream's topic, or null if the stream delivers all topics that a filter selects. */
  readonly topic: string | null;
  /** How many times the application has asked for a message. */
  readonly pollCount: number;
  /** True if the application is currently waiting for a message. */
  readonly isWaiting: boolean;
  /** True if the stream has not been handed to the application yet, so the application cannot read from it. */
  readonly isWithheld: boolean;
  /**
   * Sets whether the stream is left out of the assignment. A stream is left out when the application
   * stops reading it. It then gets no partitions until a later rebalance includes it again.
   */
  setLeftOut(isLeftOut: boolean): void;
}

export interface ActiveStreamsOptions {
  readonly streams: () => Iterable<PolledStream>;
  /** The value of `max.poll.interval.ms`. */
  readonly limitMs: number;
  /** Called when a stream exceeds `max.poll.interval.ms` without being read, and when it is read again afterwards. */
  readonly onChange: () => void;
}

const MIN_INTERVAL_MS = 10;
const MAX_INTERVAL_MS = 1_000;

interface Silence {
  pollCount: number;
  /**
   * True if the application was waiting for a message at the previous periodic check. That wait may have lasted until
   * just before the next check. So the next check does not count the time between the two as idle.
   */
  wasWaiting: boolean;
  ms: number;
}

/**
 * Tracks which streams are active, meaning that the application has asked them for a message within
 * `max.poll.interval.ms`. The other streams are called silent. They must not keep partitions, because nobody would
 * process the messages.
 */
export class ActiveStreams {
  readonly #options: ActiveStreamsOptions;
  readonly #silences = new WeakMap<PolledStream, Silence>();

  constructor(options: ActiveStreamsOptions) {
    this.#options = options;
  }

  /** Returns true unless this thread's stream for the topic has exceeded `max.poll.interval.ms` without being read. */
  isActive(topic: string, threadId: string): boolean {
    for (const stream of this.#options.streams()) {
      if (stream.threadId === threadId && (stream.topic ?? topic) === topic) return !this.#isSilent(stream);
    }
    return true;
  }

  /** True if there is at least one stream, and all have exceeded `max.poll.interval.ms` without being read. */
  get areAllSilent(): boolean {
    const streams = [...this.#options.streams()];
    return streams.length > 0 && streams.every((stream) => this.#isSilent(stream));
  }

  /**
   * Runs a rebalance, and then clears the `isLeftOut` flag of the streams that it has included again. That flag marks a
   * stream that gets no partitions because the application has stopped reading it.
   *
   * If the application resumes reading only during the rebalance, the stream keeps its flag. The rebalance may already
   * have divided the partitions without it.
   */
  async include<T>(rebalance: () => Promise<T>): Promise<T> {
    const active = [...this.#options.streams()].filter((stream) => !this.#isSilent(stream));
    const result = await rebalance();
    for (const stream of active) stream.setLeftOut(this.#isSilent(stream));
    return result;
  }

  /** Checks periodically which streams are being read, until the signal is aborted. */
  async watch(signal: AbortSignal): Promise<void> {
    const { streams, limitMs, onChange } = this.#options;
    const intervalMs = Math.min(MAX_INTERVAL_MS, Math.max(MIN_INTERVAL_MS, limitMs / 10));
    while (!signal.aborted) {
      const watched = Array.from(streams(), (stream) => [stream, this.#silenceOf(stream)] as const);
      const startedMs = performance.now();
      await delay(intervalMs, signal);
      // Cap the elapsed time, because the application could not read while the process was suspended or the event loop
      // was blocked.
      const passedMs = Math.min(performance.now() - startedMs, 2 * intervalMs);
      let hasChanged = false;
      for (const [stream, silence] of watched) {
        const wasSilent = this.#isSilent(stream);
        const hasRequested = stream.isWaiting || silence.wasWaiting || stream.pollCount !== silence.pollCount;
        silence.ms = hasRequested || stream.isWithheld ? 0 : silence.ms + passedMs;
        silence.pollCount = stream.pollCount;
        silence.wasWaiting = stream.isWaiting;
        if (this.#isSilent(stream)) stream.setLeftOut(true);
        if (this.#isSilent(stream) !== wasSilent) hasChanged = true;
      }
      if (hasChanged) onChange();
    }
    // Clear the flags that exclude idle streams from the assignment, because monitoring has ended. A migrating member
    // may go on to use these streams in a ZooKeeper group, where `max.poll.interval.ms` does not apply.
    for (const stream of streams()) stream.setLeftOut(false);
  }

  #silenceOf(stream: PolledStream): Silence {
    const { pollCount, isWaiting } = stream;
    const silence = this.#silences.get(stream) ?? { pollCount, wasWaiting: isWaiting, ms: 0 };
    this.#silences.set(stream, silence);
    return silence;
  }

  #isSilent(stream: PolledStream): boolean {
    return (this.#silences.get(stream)?.ms ?? 0) >= this.#options.limitMs;
  }
}
