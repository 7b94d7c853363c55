/** Ways to process a stream that lose no message in a crash. The pages in docs/ explain them. */
import type { KafkaStream, Message, WorkContext } from 'zookeeper-consumer-connector';

type Order = Message<Buffer, unknown>;

/** What the recipes need from your application. */
export interface Application {
  readonly stream: KafkaStream<Buffer, unknown>;
  readonly store: (message: Order, options?: WorkContext) => Promise<void>;
  readonly storeAll: (messages: readonly Order[]) => Promise<void>;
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

export async function committingEach({ stream, store }: Application): Promise<void> {
  for await (const message of stream) {
    await store(message);
    await stream.commitOffsets(); // includes this message, and nothing of other streams
  }
}

export async function toTheEnd({ stream, store }: Application): Promise<void> {
  await stream.forEach(store, { concurrency: 10, order: 'none', until: 'end' });
}
