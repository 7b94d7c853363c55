import { setTimeout as delay } from 'node:timers/promises';

import { ZookeeperConsumerConnector, type ConnectorConfig, type KafkaStream } from '../../../lib';

/**
 * The options of this script, passed as JSON in its first argument. The script measures a connector's memory use while
 * it reads the first stream slowly, at one message per second, and the other streams at full speed. It stops a few
 * seconds after the fast streams have received `count` messages in total.
 */
export interface LoadOptions {
  readonly config: ConnectorConfig;
  readonly topics: Readonly<Record<string, number>>;
  readonly count: number;
}

/** The memory in use right after a garbage collection, in bytes. */
export interface MemoryReading {
  readonly heapUsed: number;
  readonly arrayBuffers: number;
}

/** The result, which the script prints as one line of JSON before it exits. */
export interface LoadReport {
  /**
   * The memory use over time. The first reading is taken before the streams are created. The others are taken once per
   * second, after each message of the one stream that the script reads slowly.
   */
  readonly memory: readonly MemoryReading[];
  /** The number of messages delivered to the slowly read stream. `fast` is the total for all other streams. */
  readonly slow: number;
  readonly fast: number;
}

const SLOW_SECONDS = 5;
/**
 * How long to keep measuring memory after the fast streams have received all their messages. The connector keeps the
 * buffers of Fetch responses for one second, and frees them at its next fetch or timer after that. The last readings
 * must not include those buffers.
 */
const SECONDS_AFTER_FAST = 3;

function memory(): MemoryReading {
  globalThis.gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return { heapUsed, arrayBuffers };
}

/** Measures the memory of this process while its connector is under load. */
async function run({ config, topics, count }: LoadOptions): Promise<LoadReport> {
  const connector = new ZookeeperConsumerConnector(config);
  const readings = [memory()];
  const [first, ...others] = [...(await connector.createMessageStreams(topics)).values()].flat();
  let slow = 0;
  let fast = 0;
  let secondsAfterFast = 0;
  const readFast = async (stream: KafkaStream): Promise<void> => {
    for await (const { value } of stream) {
      if (value === null) throw new Error('a message without a value');
      fast += 1;
    }
  };
  const rest = Promise.all(others.map(readFast));
  rest.catch(() => undefined); // awaited below
  for await (const { value } of first ?? []) {
    if (value === null) throw new Error('a message without a value');
    slow += 1;
    if (fast >= count) secondsAfterFast += 1;
    await delay(1000);
    readings.push(memory());
    if (slow >= SLOW_SECONDS && secondsAfterFast >= SECONDS_AFTER_FAST) break;
  }
  await connector.shutdown();
  await rest;
  return { memory: readings, slow, fast };
}

void run(JSON.parse(process.argv[2] ?? '{}') as LoadOptions).then(
  (report) => process.stdout.write(`${JSON.stringify(report)}\n`),
  (error: unknown) => {
    process.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`);
    process.exitCode = 1;
  },
);
