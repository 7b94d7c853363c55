import { delay } from '../../../common/delay';

/** What a stream shows of the application's work with it. */
export interface PolledStream {
  readonly threadId: string;
  /** Null for a stream of all topics that a filter selects. */
  readonly topic: string | null;
  /** How many times the application has asked for a message. */
  readonly pollCount: number;
  /** Whether it is waiting for one now. */
  readonly isWaiting: boolean;
  /** Whether the application cannot ask, because it does not have the stream yet. */
  readonly isWithheld: boolean;
  /** Tells it whether it has to wait for a rebalance to get its share of the partitions. */
  setLeftOut(isLeftOut: boolean): void;
}

export interface ActiveStreamsOptions {
  readonly streams: () => Iterable<PolledStream>;
  /** `max.poll.interval.ms` */
  readonly limitMs: number;
  /** A stream has become silent, or active again. */
  readonly onChange: () => void;
}

const MIN_INTERVAL_MS = 10;
const MAX_INTERVAL_MS = 1_000;

interface Silence {
  pollCount: number;
  /** A stream that was waiting at the last check may have received its message only just now. */
  wasWaiting: boolean;
  ms: number;
}

/**
 * The streams that the application reads: all that have asked for a message within `max.poll.interval.ms`. The others must not keep
 * partitions, because nobody would process their messages.
 */
export class ActiveStreams {
  readonly #options: ActiveStreamsOptions;
  readonly #silences = new WeakMap<PolledStream, Silence>();

  constructor(options: ActiveStreamsOptions) {
    this.#options = options;
  }

  /** Whether this thread's stream for the topic is read. */
  isActive(topic: string, threadId: string): boolean {
    for (const stream of this.#options.streams()) {
      if (stream.threadId === threadId && (stream.topic ?? topic) === topic) return !this.#isSilent(stream);
    }
    return true;
  }

  /** Whether there are streams, and none of them is read. */
  get areAllSilent(): boolean {
    const streams = [...this.#options.streams()];
    return streams.length > 0 && streams.every((stream) => this.#isSilent(stream));
  }

  /** Runs a rebalance. The streams that are active before and after it then have their partitions. */
  async include<T>(rebalance: () => Promise<T>): Promise<T> {
    const active = [...this.#options.streams()].filter((stream) => !this.#isSilent(stream));
    const result = await rebalance();
    for (const stream of active) stream.setLeftOut(this.#isSilent(stream));
    return result;
  }

  /** Watches the streams until the signal is aborted. */
  async watch(signal: AbortSignal): Promise<void> {
    const { streams, limitMs, onChange } = this.#options;
    const intervalMs = Math.min(MAX_INTERVAL_MS, Math.max(MIN_INTERVAL_MS, limitMs / 10));
    while (!signal.aborted) {
      const watched = Array.from(streams(), (stream) => [stream, this.#silenceOf(stream)] as const);
      const startedMs = performance.now();
      await delay(intervalMs, signal);
      // While the process was stopped or its event loop was blocked, the application could not ask.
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
    // A migrating member may go on in ZooKeeper, which has no such limit.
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
