import type { RealCluster } from '../spec/support/cluster/RealCluster';
import type { TestCluster } from '../spec/support/cluster/TestCluster';
import type { Cell } from './cells';
import { messagesFor, type Client } from './clientTable';
import type { Job } from './clients/job';
import { isRed, type Run } from './figures';
import { loadTopic, PARTITIONS, type LoadedTopic } from './loadTopic';
import { rate } from './markdown';
import type { CellResult } from './results';
import { runClient } from './runClient';

export interface Surroundings {
  readonly cluster: RealCluster;
  readonly javaClasspath: string;
  readonly log: (line: string) => void;
}

/** The job for a client that reads this topic from the start. */
export function jobFor(
  cluster: TestCluster,
  cell: Cell,
  client: Client,
  { topic, messages }: LoadedTopic,
): Job {
  const [broker] = cluster.brokers;
  if (broker === undefined) throw new Error('the cluster has no broker');
  return {
    zookeeper: cluster.zookeeperConnect,
    broker: { host: broker.host, port: broker.port },
    topic,
    partitions: PARTITIONS,
    group: `bench-${client.name}-${Date.now().toString(36)}`,
    messages,
    delivery: client.delivery,
    membership: client.membership ?? 'zookeeper',
    fetchVersion: cell.kafka === '3.9.1' ? 10 : 2,
    profileFile: null,
    watchesEventLoop: false,
  };
}

/** Loads the topics that these clients need. The keys are the numbers of messages. */
export async function loadTopics(
  { cluster, javaClasspath, log }: Surroundings,
  cell: Cell,
  clients: readonly Client[],
): Promise<ReadonlyMap<number, LoadedTopic>> {
  const topics = new Map<number, LoadedTopic>();
  for (const messages of new Set(clients.map((client) => messagesFor(client, cell.messages)))) {
    log(`  loading ${messages} messages`);
    topics.set(messages, await loadTopic(cluster, javaClasspath, cell, messages));
  }
  return topics;
}

/**
 * Runs all clients in each round, so that other load on the machine affects them equally. Each round starts with a
 * different client.
 */
export async function measureCell(
  surroundings: Surroundings,
  cell: Cell,
  clients: readonly Client[],
  rounds: number,
): Promise<CellResult> {
  const able = clients.filter(({ codecs }) => codecs.includes(cell.codec));
  const topics = await loadTopics(surroundings, cell, able);
  const runs = new Map<Client, Run[]>(able.map((client) => [client, []]));
  for (let round = 0; round < rounds; round++) {
    for (const client of rotated(able, round)) {
      const run = await measure(surroundings, cell, client, topics);
      runs.get(client)?.push(run);
      surroundings.log(`  round ${round + 1}, ${client.name}: ${runText(run)}`);
    }
  }
  return {
    ...cell,
    clients: clients.map((client) => ({
      client: client.name,
      messages: messagesFor(client, cell.messages),
      runs: runs.get(client) ?? [],
    })),
  };
}

/** The result for a cell that could not be measured. The other cells keep their results. */
export function redCell(cell: Cell, clients: readonly Client[], red: string): CellResult {
  const { messages } = cell;
  return { ...cell, clients: clients.map(({ name }) => ({ client: name, messages, runs: [{ red }] })) };
}

async function measure(
  { cluster, javaClasspath }: Surroundings,
  cell: Cell,
  client: Client,
  topics: ReadonlyMap<number, LoadedTopic>,
): Promise<Run> {
  const loaded = topics.get(messagesFor(client, cell.messages));
  if (loaded === undefined) throw new Error(`no topic was loaded for ${client.name}`);
  const job = jobFor(cluster, cell, client, loaded);
  return runClient({ client, job, loaded, brokerPid: cluster.pid, javaClasspath });
}

/** The list, rotated to start at another item. */
export function rotated<T>(list: readonly T[], by: number): T[] {
  const start = list.length === 0 ? 0 : by % list.length;
  return [...list.slice(start), ...list.slice(0, start)];
}

/** Describes a run in one line. */
export function runText(run: Run): string {
  if (isRed(run)) return `RED: ${run.red}`;
  const { messagesPerSecond, steadyCpuMicros, otherCores } = run;
  return `${rate(messagesPerSecond)} msg/s, ${steadyCpuMicros.toFixed(2)} µs (other processes: ${otherCores.toFixed(1)} cores)`;
}
