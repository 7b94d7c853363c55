/** Ways to process a stream that lose no message in a crash. The pages in docs/ explain them. */
import type { KafkaStream, Message, WorkContext } from 'zookeeper-consumer-connector';

type Order = Message<Buffer, unknown>;

/** What the recipes need from your application. */
export interface Application {
  readonly stream: KafkaStream<Buffer, unknown>;
  readonly store: (message: Order, options?: WorkContext) => Promise<void>;
  readonly storeAll: (messages: readonly Order[]) => Promise<void>;
  /** A producer of kafkajs fits here. */
  readonly producer: { send(record: { topic: string; messages: DeadLetter[] }): Promise<unknown> };
}

interface DeadLetter extends Pick<Message, 'key' | 'value'> {
  readonly headers: Record<string, Buffer | string>;
}

export async function concurrently({ stream, store }: Application): Promise<void> {
  await stream.forEach((message, { signal }) => store(message, { signal }), {
    concurrency: 10,
    order: 'key', // messages with the same key stay in order
    retries: 3,
  });
}

export async function inBatches({ stream, storeAll }: Application): Promise<void> {
  await stream.forEachBatch(({ messages }) => storeAll(messages), { concurrency: 4, maxMessages: 100 });
}

export async function stoppingEarly({ stream, store }: Application): Promise<void> {
  await stream.forEachBatch(
    async ({ messages }, { markProcessed, draining }) => {
      for (const message of messages) {
        if (draining.aborted) return; // a rebalance or shutdown is waiting
        await store(message);
        markProcessed(message);
      }
    },
    { autoMark: false, maxMessages: 20 },
  );
}

export async function withDeadLetters({ stream, store, producer }: Application): Promise<void> {
  await stream.forEach(store, {
    concurrency: 10,
    order: 'key',
    retries: 2,
    async onFailure({ topic, partition, offset }, error, { raw }) {
      const own = Object.fromEntries(raw.headers.map(({ key, value }) => [key, value ?? '']));
      const source = `${topic}/${partition}@${offset}`;
      const headers = { ...own, 'dead.source': source, 'dead.error': String(error).slice(0, 1_000) };
      await producer.send({ topic: 'orders.dead', messages: [{ key: raw.key, value: raw.value, headers }] });
    },
  });
}

export async function committingEach({ stream, store }: Application): Promise<void> {
  for await (const message of stream) {
    await store(message);
    await stream.commitOffsets(); // includes this message, and nothing of other streams
  }
}

export async function toTheEnd({ stream, store }: Application): Promise<void> {
  await stream.forEach(store, { concurrency: 10, order: 'none', until: 'end' });
}
