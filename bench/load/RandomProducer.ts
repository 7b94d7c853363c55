import { randomInt } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';

import { inParallel } from '../../lib/common/inParallel';
import { BrokerConnection, type BrokerAddress } from '../../spec/support/produce/BrokerConnection';
import { encodeMessageSet } from '../../spec/support/produce/messageSet';
import { produceRequest } from '../../spec/support/produce/requests';
import { TOPIC } from './LoadCluster';
import { LOAD } from './plan';

const TIMEOUT_MS = 60_000;

/** Writes single messages to the partitions of one broker. */
export class RandomProducer implements Disposable {
  /** The wall clock time of each message, by "partition@offset". */
  readonly sentAtMs = new Map<string, number>();
  readonly #connection: BrokerConnection;
  readonly #partitions: number;

  constructor(broker: BrokerAddress, partitions: number) {
    this.#connection = new BrokerConnection(broker, { timeoutMs: TIMEOUT_MS });
    this.#partitions = partitions;
  }

  /** The first message of a partition costs the broker more than later ones. */
  async writeToAll(): Promise<void> {
    await inParallel(Array(this.#partitions).keys(), (partition) => this.#send(partition));
  }

  /** Writes to random partitions at a steady rate. */
  async writeFor(ms: number): Promise<void> {
    const startMs = performance.now();
    const sends: Promise<unknown>[] = [];
    for (let dueMs = 0; dueMs < ms; dueMs += 1_000 / LOAD.messagesPerSecond) {
      const waitMs = startMs + dueMs - performance.now();
      if (waitMs > 0) await delay(waitMs);
      sends.push(this.#send(randomInt(this.#partitions)).catch((error: unknown) => error));
    }
    const failure = (await Promise.all(sends)).find((result) => result instanceof Error);
    if (failure !== undefined) throw failure;
  }

  [Symbol.dispose](): void {
    this.#connection.close();
  }

  async #send(partition: number): Promise<void> {
    const timestamp = Date.now();
    const set = encodeMessageSet([{ value: Buffer.alloc(LOAD.messageBytes), timestamp }], { magic: 2 });
    const { errorCode, baseOffset } = await this.#connection.ask(
      produceRequest(3, TOPIC, partition, set, TIMEOUT_MS),
    );
    if (errorCode !== 0)
      throw new Error(`partition ${partition} has refused a message with error ${errorCode}`);
    this.sentAtMs.set(`${partition}@${baseOffset}`, timestamp);
  }
}
