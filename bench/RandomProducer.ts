import { randomInt } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';

import { inParallel } from '../lib/common/inParallel';
import { BrokerConnection, type BrokerAddress } from '../spec/support/produce/BrokerConnection';
import { encodeMessageSet } from '../spec/support/produce/messageSet';
import { produceRequest } from '../spec/support/produce/requests';

const TIMEOUT_MS = 60_000;

/** Writes single messages to the partitions of one broker. */
export class RandomProducer implements Disposable {
  /** The wall clock time at which each message was sent, by "partition@offset". */
  readonly sentAtMs = new Map<string, number>();
  readonly #connection: BrokerConnection;
  readonly #topic: string;
  readonly #partitions: number;
  readonly #sizeBytes: number;

  constructor(broker: BrokerAddress, topic: string, partitions: number, sizeBytes: number) {
    this.#connection = new BrokerConnection(broker, { timeoutMs: TIMEOUT_MS });
    this.#topic = topic;
    this.#partitions = partitions;
    this.#sizeBytes = sizeBytes;
  }

  /**
   * Writes one message to each partition as a warm-up, because a partition's first message costs the broker more than
   * later messages.
   */
  async writeToAll(): Promise<void> {
    await inParallel(Array(this.#partitions).keys(), (partition) => this.#send(partition));
  }

  /**
   * Writes `count` messages to random partitions at a steady rate. Each message's value is all zero bytes, unless
   * `fill` overwrites it.
   */
  async write(count: number, perSecond: number, fill?: (value: Buffer) => void): Promise<void> {
    const startMs = performance.now();
    const sends: Promise<unknown>[] = [];
    for (let sent = 0; sent < count; sent++) {
      const waitMs = startMs + (sent * 1_000) / perSecond - performance.now();
      if (waitMs > 0) await delay(waitMs);
      sends.push(this.#send(randomInt(this.#partitions), fill).catch((error: unknown) => error));
    }
    const failure = (await Promise.all(sends)).find((result) => result instanceof Error);
    if (failure !== undefined) throw failure;
  }

  [Symbol.dispose](): void {
    this.#connection.close();
  }

  async #send(partition: number, fill?: (value: Buffer) => void): Promise<void> {
    const value = Buffer.alloc(this.#sizeBytes);
    fill?.(value);
    const timestamp = Date.now();
    const set = encodeMessageSet([{ value, timestamp }], { magic: 2 });
    const { errorCode, baseOffset } = await this.#connection.ask(
      produceRequest(3, this.#topic, partition, set, TIMEOUT_MS),
    );
    if (errorCode !== 0)
      throw new Error(`partition ${partition} has refused a message with error ${errorCode}`);
    this.sentAtMs.set(`${partition}@${baseOffset}`, timestamp);
  }
}
