import path from 'node:path';

import type { ServerAddress } from '../cluster/clusterFiles';
import { JvmCommands } from '../cluster/JvmCommands';
import { compileJava, kafkaJars } from '../cluster/kafkaJars';
import { Producer } from '../produce/Producer';

export type Codec = 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd';

export interface JvmProducerOptions {
  /**
   * The Kafka release of the producer. It must be the name of a folder in cluster/jars. The field is called `kafka`, as
   * in a test cluster, so that a spec can pass the cluster object itself as the options.
   */
  readonly kafka: string;
  readonly brokers: readonly ServerAddress[];
  /** The compression codec. Default: none. lz4 needs Kafka 0.8.2 or later, and zstd needs 2.1. */
  readonly codec?: Codec;
  /** Required for `begin`, `commit` and `abort`. Transactions need Kafka 0.11 or later. */
  readonly transactionalId?: string;
  /** Settings of the producer, such as "batch.size". */
  readonly properties?: Readonly<Record<string, string>>;
}

export interface JvmHeader {
  readonly key: string;
  readonly value: Buffer | string | null;
}

export interface JvmOutgoing {
  readonly key?: Buffer | string | null;
  readonly value?: Buffer | string | null;
  /** The timestamp in milliseconds, which needs Kafka 0.10 or later. Default: the producer's current time. */
  readonly timestamp?: number;
  /** Record headers, which need Kafka 0.11 or later. */
  readonly headers?: readonly JvmHeader[];
}

export interface JvmSent {
  readonly offset: number;
  /** The timestamp that the broker has stored. Null before Kafka 0.10. */
  readonly timestamp: number | null;
}

export interface Filling {
  readonly topic: string;
  /** The messages are spread over partitions 0 to partitions - 1 in turn. */
  readonly partitions: number;
  readonly count: number;
  /** The exact size of each value, which is JSON-like text. */
  readonly valueBytes: number;
  /** The number of different message keys. By default, all keys are null. */
  readonly keys?: number;
}

const START_LIMIT_MS = 90_000;
const SEND_LIMIT_MS = 90_000;
const FILL_LIMIT_MS = 600_000;

/** The first release that contains KafkaProducer. NewSender.java is compiled against it. */
const FIRST_NEW = '0.8.2.2';

/**
 * The default settings of KafkaProducer. The long "linger.ms" makes the producer wait for flush(), so that all messages
 * of one send() go into one batch (up to "batch.size").
 *
 * Kafka 0.8.2 has no flush(), so each send() has to wait out "linger.ms". For that release, `newProperties` lowers the
 * setting to 300 ms, which is still long enough to fill the batch.
 */
const NEW_DEFAULTS = {
  acks: 'all',
  retries: '0',
  'batch.size': '524288',
  'linger.ms': '60000',
  'delivery.timeout.ms': '120000',
  'key.serializer': 'org.apache.kafka.common.serialization.ByteArraySerializer',
  'value.serializer': 'org.apache.kafka.common.serialization.ByteArraySerializer',
};

const OLD_DEFAULTS = {
  'request.required.acks': '-1',
  'message.send.max.retries': '0',
  'serializer.class': 'kafka.serializer.DefaultEncoder',
  'key.serializer.class': 'kafka.serializer.DefaultEncoder',
};

/**
 * Runs the Java producer of a given Kafka release in a JVM that exits when this process does. Calls are processed one
 * after the other.
 */
export class JvmProducer implements AsyncDisposable {
  readonly #jvm: JvmCommands;
  readonly #options: JvmProducerOptions;

  private constructor(options: JvmProducerOptions, classpath: readonly string[]) {
    this.#options = options;
    const properties = Object.entries(isOld(options) ? oldProperties(options) : newProperties(options));
    this.#jvm = new JvmCommands('The JVM producer', {
      classpath,
      mainClass: 'JvmProducer',
      args: [
        isOld(options) ? 'OldSender' : 'NewSender',
        ...properties.map(([name, value]) => `${name}=${value}`),
      ],
      flags: ['-Xmx192m'],
    });
  }

  static async start(options: JvmProducerOptions): Promise<JvmProducer> {
    const producer = new JvmProducer(options, await classpathFor(options));
    try {
      await producer.#jvm.started(START_LIMIT_MS);
      return producer;
    } catch (error) {
      await producer.close();
      throw error;
    }
  }

  /** Starts a producer, sends the messages, and closes the producer. */
  static async send(
    options: JvmProducerOptions & { readonly topic: string; readonly partition?: number },
    messages: readonly JvmOutgoing[],
  ): Promise<JvmSent[]> {
    await using producer = await JvmProducer.start(options);
    return await producer.send(options.topic, options.partition ?? 0, messages);
  }

  /** Starts a producer, fills a topic in batches of Kafka's default size, and closes the producer. */
  static async fill(options: JvmProducerOptions & Filling): Promise<void> {
    const properties = { 'batch.size': '16384', ...options.properties };
    await using producer = await JvmProducer.start({ ...options, properties });
    await producer.fill(options);
  }

  /** Sends the messages, and resolves with their offsets and timestamps once all in-sync replicas have stored them. */
  async send(topic: string, partition: number, messages: readonly JvmOutgoing[]): Promise<JvmSent[]> {
    const command = [`send ${topic} ${partition} ${messages.length}`, ...messages.map(lineOf)].join('\n');
    if (isOld(this.#options)) return this.#sendByOld(topic, partition, messages.length, command);
    const items = await this.#jvm.command(command, SEND_LIMIT_MS);
    return items.map((item) => {
      const [offset = NaN, timestamp = NaN] = item.split(' ').map(Number);
      return { offset, timestamp: timestamp === -1 ? null : timestamp };
    });
  }

  /** Fills a topic with messages that are generated in the JVM, which is fast enough for millions of them. */
  async fill({ topic, partitions, count, valueBytes, keys = 0 }: Filling): Promise<void> {
    await this.#jvm.command(`fill ${topic} ${partitions} ${count} ${valueBytes} ${keys}`, FILL_LIMIT_MS);
  }

  /** Begins a transaction. It includes all messages that are sent until `commit` or `abort` is called. */
  async begin(): Promise<void> {
    await this.#jvm.command('begin', SEND_LIMIT_MS);
  }

  async commit(): Promise<void> {
    await this.#jvm.command('commit', SEND_LIMIT_MS);
  }

  async abort(): Promise<void> {
    await this.#jvm.command('abort', SEND_LIMIT_MS);
  }

  async close(): Promise<void> {
    await this.#jvm.end();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * Sends with the old Scala producer. That producer does not report offsets, so they are derived from the partition's
   * end offset before and after the send.
   */
  async #sendByOld(topic: string, partition: number, count: number, command: string): Promise<JvmSent[]> {
    await using asking = new Producer({ brokers: this.#options.brokers });
    const first = await asking.offset(topic, partition);
    await this.#jvm.command(command, SEND_LIMIT_MS);
    const next = await asking.offset(topic, partition);
    if (next !== first + count)
      throw new Error(`${count} messages made ${topic}/${partition} end at ${next}, not ${first + count}`);
    return Array.from({ length: count }, (_, index) => ({ offset: first + index, timestamp: null }));
  }
}

/** Whether to use the old Scala producer, which is the only one in Kafka 0.8.1. */
function isOld({ kafka }: JvmProducerOptions): boolean {
  return kafka.startsWith('0.8.1.');
}

async function classpathFor(options: JvmProducerOptions): Promise<string[]> {
  const jars = await kafkaJars(options.kafka);
  const sender = isOld(options) ? 'OldSender' : 'NewSender';
  const names = ['../cluster/java/Responses', 'JvmProducer', 'Sender', 'Filling', sender];
  const sources = names.map((name) => path.join(__dirname, `${name}.java`));
  const against = isOld(options) ? jars : await kafkaJars(FIRST_NEW);
  return [await compileJava(`producer-${sender}`, sources, against), ...jars];
}

function newProperties({ kafka, brokers, codec = 'none', transactionalId, properties }: JvmProducerOptions) {
  return {
    ...NEW_DEFAULTS,
    ...(kafka.startsWith('0.8.2.') ? { 'linger.ms': '300' } : {}),
    'bootstrap.servers': addresses(brokers),
    'compression.type': codec,
    ...(transactionalId === undefined ? {} : { 'transactional.id': transactionalId, retries: '5' }),
    ...properties,
  };
}

function oldProperties({ brokers, codec = 'none', properties }: JvmProducerOptions) {
  return {
    ...OLD_DEFAULTS,
    'metadata.broker.list': addresses(brokers),
    'compression.codec': codec,
    ...properties,
  };
}

function addresses(brokers: readonly ServerAddress[]): string {
  return brokers.map(({ host, port }) => `${host}:${port}`).join(',');
}

function lineOf({ key, value, timestamp, headers = [] }: JvmOutgoing): string {
  const parts = headers.flatMap((header) => [base64(header.key), base64(header.value)]);
  return [timestamp === undefined ? '-' : String(timestamp), base64(key), base64(value), ...parts].join('\t');
}

function base64(bytes: Buffer | string | null | undefined): string {
  return bytes === null || bytes === undefined ? '-' : Buffer.from(bytes).toString('base64');
}
