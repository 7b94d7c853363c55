import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import type { TestCluster } from '../spec/support/cluster/TestCluster';
import type { Cell } from './cells';
import { javaCommand } from './commands';
import type { Contents } from './figures';

const LIMIT_MS = 600_000;
/**
 * The maximum number of partitions to add to a topic at once. With more, the wait until they are ready could time out.
 */
const PARTITION_STEP = 3_000;
/**
 * The producer's `batch.size` for workloads with tiny batches. It limits each batch to two messages. Flushing after
 * every two messages would have the same effect, but would fill the topic much more slowly.
 */
const TINY_BATCH_BYTES = 310;
const run = promisify(execFile);

/** A topic that was prepared for a workload, with the count and checksum of its messages. */
export interface LoadedTopic extends Contents {
  readonly topic: string;
}

/**
 * Creates the topic for a workload (a cell), and fills it if the workload reads a backlog. The messages are written by
 * java/Loader.java, which uses the Java producer from the same Kafka release as the broker.
 */
export async function loadTopic(
  cluster: TestCluster,
  javaClasspath: string,
  { name, kind, sizeBytes, codec, partitions, headers = 0 }: Cell,
  messages: number,
  hasHotKey = false,
): Promise<LoadedTopic> {
  const topic = `bench-${name}-${Date.now().toString(36)}`;
  await cluster.createTopic(topic, { partitions: Math.min(partitions, PARTITION_STEP) });
  await growTopic(cluster, topic, PARTITION_STEP, partitions);
  if (kind === 'live') return { topic, messages: 0, checksum: 0 };
  const [broker] = cluster.brokers;
  if (broker === undefined) throw new Error('the cluster has no broker');
  const keys = hasHotKey ? 1 : kind === 'keys' || kind === 'headers' ? messages : 0;
  const batchBytes = kind === 'tiny' ? TINY_BATCH_BYTES : 16_384;
  const args = [
    `${broker.host}:${broker.port}`,
    topic,
    partitions,
    messages,
    sizeBytes,
    codec,
    keys,
    batchBytes,
    headers,
  ];
  const loader = kind === 'headers' ? 'HeaderLoader' : 'Loader';
  const { stdout } = await run(...javaCommand(javaClasspath, loader, args), { timeout: LIMIT_MS });
  const loaded = JSON.parse(stdout.trim().split('\n').at(-1) ?? '{}') as Contents;
  if (loaded.messages !== messages) throw new Error(`${loaded.messages} of ${messages} messages were loaded`);
  return { topic, ...loaded };
}

export async function growTopic(
  cluster: TestCluster,
  topic: string,
  from: number,
  to: number,
): Promise<void> {
  for (let count = from; count < to; count += PARTITION_STEP)
    await cluster.addPartitions(topic, Math.min(to, count + PARTITION_STEP));
}
