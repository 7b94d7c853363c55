import type { TestCluster } from '../spec/support/cluster/TestCluster';
import type { Cell } from './cells';
import type { Client } from './clientTable';
import type { Job } from './clients/job';
import { isRed, type Run } from './figures';
import { loadTopic, type LoadedTopic } from './loadTopic';
import { rate } from './markdown';
import type { CellResult } from './results';
import { runClient } from './runClient';
import type { Surroundings } from './surroundings';

const BROKER_WARM_UP = { messages: 40_000, perSecond: 2000 } as const;
const warmBrokers = new WeakSet<TestCluster>();

function jobFor(cluster: TestCluster, cell: Cell, client: Client, { topic }: LoadedTopic): Job {
  const [broker] = cluster.brokers;
  if (broker === undefined) throw new Error('the cluster has no broker');
  return {
    zookeeper: cluster.zookeeperConnect,
    broker: { host: broker.host, port: broker.port },
    topic,
    partitions: cell.partitions,
    group: `bench-${client.name}-${Date.now().toString(36)}`,
    messages: cell.messages,
    isLive: cell.kind === 'live',
    steps: cell.steps ?? 0,
    delivery: client.delivery,
    forEachOptions: client.forEachOptions,
    module: client.module,
    idleMs: client.idleMs,
    settings: client.settings,
    streams: client.streams,
    isInThreads: client.isInThreads,
    membership: client.membership ?? (cell.kind === 'backlog' ? 'zookeeper' : 'coordinator'),
    profileFile: null,
  };
}

/**
 * Measures the clients on one workload (a cell). If the measurement throws, a failed run is recorded for each client
 * instead of rethrowing, so that the results of other cells are not lost.
 */
export async function measureCell(
  surroundings: Surroundings,
  cell: Cell,
  clients: readonly Client[],
  rounds: number,
): Promise<CellResult> {
  const runs = await runRounds(surroundings, cell, clients, rounds).catch(
    (error: unknown) => new Map(clients.map((client) => [client, [{ red: String(error) }]])),
  );
  return {
    ...cell,
    clients: clients.map((client) => ({
      client: client.name,
      settings: client.settings,
      messages: cell.messages,
      runs: runs.get(client) ?? [],
    })),
  };
}

/**
 * Runs each client once per round. The clients take turns, so that other load on the machine affects them equally. Each
 * round starts with a different client.
 */
async function runRounds(
  surroundings: Surroundings,
  cell: Cell,
  clients: readonly Client[],
  rounds: number,
): Promise<ReadonlyMap<Client, readonly Run[]>> {
  const { cluster, javaClasspath, log } = surroundings;
  const topics = new Map<string, LoadedTopic>();
  const turns: { client: Client; loaded: LoadedTopic; runs: Run[] }[] = [];
  for (const client of clients) {
    const contents = `${cell.messages} messages${client.hasHotKey ? ' with one key' : ''}`;
    if (!topics.has(contents)) log(`  preparing ${contents}`);
    const loaded =
      topics.get(contents) ??
      (await loadTopic(cluster, javaClasspath, cell, cell.messages, client.hasHotKey));
    topics.set(contents, loaded);
    turns.push({ client, loaded, runs: [] });
  }
  const [first] = turns;
  if (first !== undefined) await warmUpBroker(surroundings, cell, first.client, first.loaded);
  for (let round = 0; round < rounds; round++) {
    for (const { client, loaded, runs } of rotated(turns, round)) {
      if (round >= (client.maxRounds ?? rounds)) continue;
      const run = await measure(surroundings, cell, client, loaded);
      runs.push(run);
      log(`  round ${round + 1}, ${client.name}: ${runText(run)}`);
    }
  }
  return new Map(turns.map(({ client, runs }) => [client, runs]));
}

/**
 * Before a broker's first workload with live traffic, runs `client` once to warm the broker up. Otherwise the broker's
 * JIT compilation would add more latency than any client does.
 */
export async function warmUpBroker(
  surroundings: Surroundings,
  cell: Cell,
  client: Client,
  loaded: LoadedTopic,
): Promise<void> {
  if (cell.kind !== 'live' || warmBrokers.has(surroundings.cluster)) return;
  warmBrokers.add(surroundings.cluster);
  await measure(surroundings, { ...cell, ...BROKER_WARM_UP }, client, loaded);
}

/**
 * Runs a client once. If the workload simulates network latency, the proxy in front of the broker adds that latency
 * only during the run, so that filling the topic stays fast.
 */
export async function measure(
  { cluster, proxy, javaClasspath }: Surroundings,
  cell: Cell,
  client: Client,
  loaded: LoadedTopic,
  profileFile: string | null = null,
): Promise<Run> {
  const job = {
    ...jobFor(cluster, cell, client, loaded),
    ...(proxy !== null && { broker: { host: proxy.host, port: proxy.port } }),
    profileFile,
  };
  if (proxy !== null) proxy.delayMs = cell.latencyMs / 2;
  try {
    return await runClient({ cell, client, job, loaded, brokerPid: cluster.pid, javaClasspath });
  } finally {
    if (proxy !== null) proxy.delayMs = 0;
  }
}

export function rotated<T>(list: readonly T[], by: number): T[] {
  const start = list.length === 0 ? 0 : by % list.length;
  return [...list.slice(start), ...list.slice(0, start)];
}

/** Describes a run in one line. */
export function runText(run: Run): string {
  if (isRed(run)) return `RED: ${run.red}`;
  const { tookMs, messagesPerSecond, steadyCpuMicros, brokerCpuMicros, latencyMs, otherCores } = run;
  const pace =
    latencyMs === undefined
      ? `${tookMs.toFixed(0)} ms, ${rate(messagesPerSecond)} msg/s`
      : `p50 ${latencyMs.p50.toFixed(2)} ms, p99 ${latencyMs.p99.toFixed(2)} ms`;
  return `${pace}, ${steadyCpuMicros.toFixed(2)} µs (broker: ${brokerCpuMicros.toFixed(2)} µs, other processes: ${otherCores.toFixed(1)} cores)`;
}
