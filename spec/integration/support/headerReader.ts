/**
 * A program that reads the topic "orders" to its end, and prints an `Outcome`. Its arguments are the address of a broker
 * and the name of a loop.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import {
  ConnectorError,
  forEachInThread,
  ZookeeperConsumerConnector,
  type KafkaStream,
  type Message,
} from '../../../lib';

export interface Outcome {
  readonly messages: number;
  readonly headers: number;
  readonly error: { readonly code: string; readonly offset: unknown; readonly nextOffset: unknown } | null;
  readonly durationMs: number;
  readonly peakRssMiB: number;
}

export type LoopName = keyof typeof LOOPS;

const END = { until: 'end' } as const;
/** The numbers of messages and of headers. A worker thread counts in the same memory. */
const counts = new Int32Array(new SharedArrayBuffer(8));
const THREAD_WORK = `import { workerData } from 'node:worker_threads';
export default ({ headers }) => void (Atomics.add(workerData, 0, 1), Atomics.add(workerData, 1, headers.length));`;

function count({ headers }: Message): void {
  Atomics.add(counts, 0, 1);
  Atomics.add(counts, 1, headers.length);
}

const LOOPS = {
  forEachBatch: (stream) =>
    stream.forEachBatch(({ messages }) => messages.forEach(count), { ...END, maxMessages: 2000 }),
  'batches with minMessages': async (stream) => {
    for await (const { messages } of stream.batches({ ...END, minMessages: 2000 })) messages.forEach(count);
  },
  'forEach, which reads ahead of a slow key': (stream) =>
    stream.forEach(
      async (message) => {
        if (message.offset === 0) await sleep(100);
        count(message);
      },
      { ...END, order: 'key', concurrency: 8, maxAhead: 2000 },
    ),
  forEachInThread: async (stream) => {
    const folder = mkdtempSync(path.join(tmpdir(), 'headers-'));
    const file = path.join(folder, 'work.mjs');
    writeFileSync(file, THREAD_WORK);
    await forEachInThread(stream, file, { ...END, workerData: counts }).finally(() =>
      rmSync(folder, { recursive: true }),
    );
  },
} satisfies Record<string, (stream: KafkaStream) => Promise<void>>;

async function main(broker: string, loop: LoopName): Promise<void> {
  const startMs = performance.now();
  const connector = new ZookeeperConsumerConnector(
    { 'bootstrap.servers': broker, 'group.membership': 'none', 'auto.offset.reset': 'earliest' },
    { logger: null },
  );
  const [stream] = (await connector.createMessageStreams({ orders: 1 })).get('orders') as [KafkaStream];
  let error: Outcome['error'] = null;
  try {
    await LOOPS[loop](stream);
  } catch (thrown) {
    if (!ConnectorError.is(thrown)) throw thrown;
    error = { code: thrown.code, offset: thrown.context.offset, nextOffset: thrown.context.nextOffset };
  }
  const outcome: Outcome = {
    messages: Atomics.load(counts, 0),
    headers: Atomics.load(counts, 1),
    error,
    durationMs: Math.round(performance.now() - startMs),
    peakRssMiB: Math.round(process.resourceUsage().maxRSS / 1024),
  };
  await connector.shutdown();
  process.stdout.write(JSON.stringify(outcome));
}

void main(process.argv[2] ?? '', process.argv[3] as LoopName);
