import { setTimeout as delay } from 'node:timers/promises';

import { BrokerConnection, type BrokerAddress } from './BrokerConnection';
import { encodeMessageSet, type MessageSetOptions, type ProducedMessage } from './messageSet';
import { listOffsetsRequest, metadataRequest, produceRequest, type Request } from './requests';

export type { MessageSetOptions, ProducedMessage } from './messageSet';

/**
 * The Kafka errors after which a request is retried: unknown topic, no leader, not the leader, and too few replicas.
 * They occur temporarily while the cluster settles.
 */
const RETRIABLE_ERRORS: ReadonlySet<number> = new Set([3, 5, 6, 19]);

const RETRY_DELAY_MS = 30;

export interface ProducerOptions {
  /** The bootstrap brokers, which the producer asks for partition leaders. The list does not need to be complete. */
  readonly brokers: readonly BrokerAddress[];
  /** The maximum time for one call of `send`, `sendRaw` or `offset`, including retries. */
  readonly timeoutMs?: number;
  /**
   * The timeout of a single request to a broker. After such a timeout, the producer retries until `timeoutMs` has
   * passed. The default equals `timeoutMs`, which leaves no time for that retry.
   */
  readonly attemptMs?: number;
  /** The message format for sends that do not specify one. Default: 0. Kafka 4 needs format 2. */
  readonly magic?: MessageSetOptions['magic'];
}

const PRODUCE_VERSIONS = { 0: 0, 1: 2, 2: 3 } as const;

/**
 * A Kafka producer for specs. It has its own encoder, so the messages do not depend on the code under test. A send is
 * retried if the connection breaks before the response arrives, so messages may be written to the log twice.
 */
export class Producer implements AsyncDisposable {
  readonly #bootstrap: readonly BrokerAddress[];
  readonly #timeoutMs: number;
  readonly #attemptMs: number;
  readonly #magic: 0 | 1 | 2;
  /** The connections by "host:port". */
  readonly #connections = new Map<string, BrokerConnection>();
  /** The cached partition leaders by "topic/partition". A leader is looked up again after a retriable error. */
  readonly #leaders = new Map<string, BrokerAddress>();
  #closed = false;

  constructor({ brokers, timeoutMs = 20_000, attemptMs = timeoutMs, magic = 0 }: ProducerOptions) {
    this.#bootstrap = brokers;
    this.#timeoutMs = timeoutMs;
    this.#attemptMs = attemptMs;
    this.#magic = magic;
  }

  /**
   * Sends the messages, and waits until all in-sync replicas have them. Resolves with the offset of the first message.
   */
  async send(
    topic: string,
    partition: number,
    messages: readonly ProducedMessage[],
    options: MessageSetOptions = {},
  ): Promise<number> {
    const all = { magic: this.#magic, ...options };
    return this.sendRaw(topic, partition, encodeMessageSet(messages, all), all);
  }

  /** Sends an already encoded message set unchanged. `magic` determines the version of the Produce request. */
  async sendRaw(
    topic: string,
    partition: number,
    messageSet: Buffer,
    { magic = this.#magic }: Pick<MessageSetOptions, 'magic'> = {},
  ): Promise<number> {
    const request = produceRequest(PRODUCE_VERSIONS[magic], topic, partition, messageSet, this.#timeoutMs);
    const { baseOffset } = await this.#askLeader(topic, partition, request, (result) => result.errorCode);
    return baseOffset;
  }

  /** Returns the end offset of a partition's log, or its start offset if `which` is 'first'. */
  async offset(topic: string, partition: number, which: 'first' | 'next' = 'next'): Promise<number> {
    const time = which === 'next' ? -1 : -2;
    const request = listOffsetsRequest(topic, [partition], time, this.#magic === 2 ? 1 : 0);
    const responses = await this.#askLeader(topic, partition, request, (list) => list[0]?.errorCode ?? -1);
    return responses[0]?.offsets[0] ?? -1;
  }

  close(): void {
    this.#closed = true;
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  async #askLeader<T>(
    topic: string,
    partition: number,
    request: Request<T>,
    errorCodeOf: (response: T) => number,
  ): Promise<T> {
    const end = Date.now() + this.#timeoutMs;
    const name = `${topic}/${partition}`;
    for (;;) {
      const failure = await this.#tryLeader(topic, partition, request).then(
        (response) => {
          const code = errorCodeOf(response);
          if (code === 0) return { response };
          const error = new Error(`The broker responded for ${name} with error ${code}`);
          return { error, isRetriable: RETRIABLE_ERRORS.has(code) };
        },
        (error: unknown) => ({ error, isRetriable: true }),
      );
      if ('response' in failure) return failure.response;
      if (!failure.isRetriable || this.#closed) throw failure.error;
      this.#leaders.delete(name);
      if (Date.now() + RETRY_DELAY_MS > end) {
        throw new Error(`No success with ${name} within ${this.#timeoutMs} ms`, { cause: failure.error });
      }
      await delay(RETRY_DELAY_MS);
    }
  }

  async #tryLeader<T>(topic: string, partition: number, request: Request<T>): Promise<T> {
    const name = `${topic}/${partition}`;
    const leader = this.#leaders.get(name) ?? (await this.#findLeader(topic, partition));
    this.#leaders.set(name, leader);
    return this.#connection(leader).ask(request);
  }

  async #findLeader(topic: string, partition: number): Promise<BrokerAddress> {
    const failures: string[] = [];
    for (const broker of this.#bootstrap) {
      try {
        const metadata = await this.#connection(broker).ask(metadataRequest([topic]));
        const found = metadata.topics.find((entry) => entry.topic === topic);
        const leader = found?.partitions.find((entry) => entry.partition === partition)?.leader;
        const address = metadata.brokers.find(({ id }) => id === leader);
        if (address !== undefined) return address;
        failures.push(
          `${broker.host}:${broker.port} knows no leader (topic error ${String(found?.errorCode)})`,
        );
      } catch (error) {
        failures.push(`${broker.host}:${broker.port}: ${String(error)}`);
      }
    }
    throw new Error(`No leader for ${topic}/${partition}: ${failures.join('; ')}`);
  }

  #connection(broker: BrokerAddress): BrokerConnection {
    if (this.#closed) throw new Error('This producer is closed');
    const name = `${broker.host}:${broker.port}`;
    const known = this.#connections.get(name);
    if (known?.isUsable) return known;
    const made = new BrokerConnection(broker, { timeoutMs: this.#attemptMs });
    this.#connections.set(name, made);
    return made;
  }
}
