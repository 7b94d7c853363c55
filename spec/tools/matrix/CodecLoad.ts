import { setTimeout as delay } from 'node:timers/promises';

import type { Produced } from '../../support/checker/deliveries';
import type { ServerAddress } from '../../support/cluster/clusterFiles';
import type { RealCluster } from '../../support/cluster/RealCluster';
import type { Load, TestGroup } from '../../support/group/TestGroup';
import { JvmProducer } from '../../support/jvm/JvmProducer';
import { isSince, type Codec } from './releases';

/** The number of messages per produce request: `FILL_MESSAGES` for `fill`, and `LOAD_MESSAGES` after `start`. */
const FILL_MESSAGES = 500;
const LOAD_MESSAGES = 10;
const PAUSE_MS = 20;
const RETRY_PAUSE_MS = 50;
/** How long a failed send is retried. It is long enough for a broker to be stopped and restarted. */
const LIMIT_MS = 90_000;
/**
 * Shortens the producer's ack timeout, which is 10 to 30 s by default. After the loss of a follower, Kafka 0.8 and 0.9
 * may not respond until this timeout expires. The old and the new producer use different names for the setting.
 */
const ACK_TIMEOUT = { 'request.timeout.ms': '2500', 'timeout.ms': '2500' };
/** The producer of Kafka 0.8.2 has no flush(), so each send waits for `linger.ms`. */
const LINGER = { 'linger.ms': '20' };

/**
 * Writes to a topic with one codec, using the producer of the cluster's Kafka release. Failed requests are retried
 * until the brokers accept them, so the log may contain some values twice.
 */
export class CodecLoad implements Load {
  readonly codec: Codec;
  readonly topic: string;
  readonly partitions: readonly number[];
  /**
   * The messages that the brokers have accepted, in the order in which they were sent. They have no offsets, because
   * Kafka's old Scala producer does not report any.
   */
  readonly produced: Produced[] = [];
  /** The errors that stopped the producer before `stop` was called. */
  readonly errors: string[] = [];
  readonly #producer: JvmProducer;
  readonly #stopping = new AbortController();
  /** True once the producer is being closed, which ends the retries. */
  #isClosed = false;
  /** Resolves when the send loop (`#run`) has ended. */
  #running: Promise<void> = Promise.resolve();

  private constructor(codec: Codec, partitions: number, producer: JvmProducer) {
    this.codec = codec;
    this.topic = topicOf(codec);
    this.partitions = Array.from({ length: partitions }, (_, partition) => partition);
    this.#producer = producer;
  }

  /** Creates the topic with one replica per broker, and starts a producer that connects to `brokers`. */
  static async create(
    group: TestGroup<RealCluster>,
    brokers: readonly ServerAddress[],
    codec: Codec,
    partitions: number,
  ): Promise<CodecLoad> {
    const { kafka } = group.cluster;
    await group.createTopics({ [topicOf(codec)]: { partitions, replicas: brokers.length } });
    const properties = {
      ...(isSince(kafka, '0.10') ? {} : ACK_TIMEOUT),
      ...(kafka.startsWith('0.8.2.') ? LINGER : {}),
    };
    const producer = await JvmProducer.start({ kafka, brokers, codec, properties });
    const load = new CodecLoad(codec, partitions, producer);
    group.addLoad(load);
    return load;
  }

  /** Sends one large batch to each partition. */
  async fill(): Promise<void> {
    for (const partition of this.partitions) await this.#send(partition, FILL_MESSAGES);
  }

  /** Starts sending small batches to the partitions in turn, until `stop` is called. */
  start(): void {
    this.#running = this.#run().catch((error: unknown) => {
      this.errors.push(`${this.topic} can no longer be written: ${String(error).split('\n')[0] ?? ''}`);
    });
  }

  /** Stops producing, and waits for the send in flight. That send can succeed only if its partition has a leader. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort();
    this.#isClosed = true;
    await this.#producer.close();
    await this.#running;
  }

  async #run(): Promise<void> {
    for (let round = 0; !this.#stopping.signal.aborted; round += 1) {
      await this.#send(round % this.partitions.length, LOAD_MESSAGES);
      await delay(PAUSE_MS);
    }
  }

  async #send(partition: number, count: number): Promise<void> {
    const { topic, produced } = this;
    const values = Array.from(
      { length: count },
      (_, index) => `${topic}/${partition}#${produced.length + index} ${'one more word '.repeat(4)}`,
    );
    const messages = values.map((value) => ({ value }));
    const end = performance.now() + LIMIT_MS;
    for (;;) {
      try {
        await this.#producer.send(this.topic, partition, messages);
        produced.push(...values.map((value) => ({ topic, partition, value })));
        return;
      } catch (error) {
        if (this.#isClosed || performance.now() > end) throw error;
        await delay(RETRY_PAUSE_MS);
      }
    }
  }
}

function topicOf(codec: Codec): string {
  return `codec-${codec}`;
}
