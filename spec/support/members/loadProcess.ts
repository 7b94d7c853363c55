import { setTimeout as delay } from 'node:timers/promises';

import { ZookeeperConsumerConnector, type ConnectorConfig, type KafkaStream } from '../../../lib';

/**
 * The options of this script, passed as JSON in its first argument. The first stream reads one message per second,
 * until a few seconds after the others have read `count` messages at full speed.
 */
export interface LoadOptions {
  readonly config: ConnectorConfig;
  readonly topics: Readonly<Record<string, number>>;
  readonly count: number;
}

/** Memory in bytes at one moment, after a garbage collection. */
export interface MemoryReading {
  readonly heapUsed: number;
  readonly arrayBuffers: number;
}

/** The result, which the script prints as one line of JSON before it exits. */
export interface LoadReport {
  /** One reading before the streams are created, then one per second after the slow stream gets its first message. */
  readonly memory: readonly MemoryReading[];
  /** Messages delivered to the slow stream, and to the others. */
  readonly slow: number;
  readonly fast: number;
}

const SLOW_SECONDS = 5;
/**
 * How long to keep measuring after the fast streams have finished. Response buffers are kept for a second, and freed by
 * the next fetch or timer after that.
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
