import type { TopicPartition } from '../../../lib';
import { delay } from '../../../lib/common/delay';
import type { TestCluster } from '../cluster/TestCluster';
import { Producer, type ProducerOptions } from './Producer';

export interface ProducedAt extends TopicPartition {
  readonly offset: number;
  readonly value: string;
}

export interface SteadyLoadOptions extends Pick<ProducerOptions, 'magic' | 'attemptMs'> {
  /** The pause between two sends to one partition. By default the topic gets 200 messages per second. */
  readonly pauseMs?: number;
  /** The number of padding bytes to append to each message value. */
  readonly paddingBytes?: number;
}

const MESSAGES_PER_SEND = 3;
const PAUSE_PER_PARTITION_MS = 15;
/** The timeout of a send, including retries. It is long enough for a send to survive a broker restart. */
const LIMIT_MS = 90_000;

/**
 * Produces unique values to all partitions of a topic until it is stopped. Each partition has its own loop, so an
 * unavailable broker delays only its own partitions. A send is retried until a broker confirms it, so a value may be in
 * the log twice. In that case, the `produced` list has only the offset that the broker confirmed.
 */
export class SteadyLoad implements AsyncDisposable {
  /** All messages that the brokers have confirmed. */
  readonly produced: ProducedAt[] = [];
  readonly #topic: string;
  readonly #producer: Producer;
  readonly #pauseMs: number;
  readonly #padding: string;
  readonly #loops: Promise<void>[] = [];
  readonly #stops: AbortController[] = [];

  constructor(
    { brokers }: Pick<TestCluster, 'brokers'>,
    topic: string,
    partitions: number,
    { pauseMs = partitions * PAUSE_PER_PARTITION_MS, paddingBytes = 0, ...options }: SteadyLoadOptions = {},
  ) {
    this.#topic = topic;
    this.#producer = new Producer({ brokers, timeoutMs: LIMIT_MS, ...options });
    this.#pauseMs = pauseMs;
    this.#padding = '.'.repeat(paddingBytes);
    this.grow(partitions);
  }

  /** Extends the load to a total of `partitions` partitions. The new partitions do not need to have a leader yet. */
  grow(partitions: number): void {
    for (let partition = this.#loops.length; partition < partitions; partition += 1) {
      const stop = new AbortController();
      const loop = this.#run(partition, (this.#pauseMs * partition) / partitions, stop.signal);
      loop.catch(() => undefined); // stop() reports the error
      this.#loops.push(loop);
      this.#stops.push(stop);
    }
  }

  /** Counts the messages that the brokers have confirmed for the given partitions. */
  countOf(partitions: readonly number[]): number {
    return this.produced.filter(({ partition }) => partitions.includes(partition)).length;
  }

  /**
   * Stops producing, and resolves with all confirmed messages. It waits for the sends in flight, so every partition's
   * leader must be available.
   */
  async stop(): Promise<readonly ProducedAt[]> {
    for (const stop of this.#stops) stop.abort();
    try {
      await Promise.all(this.#loops);
    } finally {
      this.#producer.close();
    }
    return this.produced;
  }

  /**
   * Stops the load without waiting for the sends in flight. Their results no longer matter, because the spec has
   * already finished or failed.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#producer.close();
    await this.stop().catch(() => undefined);
  }

  async #run(partition: number, startMs: number, signal: AbortSignal): Promise<void> {
    const topic = this.#topic;
    await delay(startMs, signal);
    for (let count = 0; !signal.aborted; count += 1) {
      const messages = Array.from({ length: MESSAGES_PER_SEND }, (_, index) => ({
        value: `${topic}/${partition}#${count}.${index}${this.#padding}`,
      }));
      const base = await this.#producer.send(topic, partition, messages);
      for (const [index, { value }] of messages.entries()) {
        this.produced.push({ topic, partition, offset: base + index, value });
      }
      await delay(this.#pauseMs, signal);
    }
  }
}
