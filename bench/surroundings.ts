import { HOST } from '../spec/support/cluster/clusterFiles';
import { RealCluster } from '../spec/support/cluster/RealCluster';
import { advertising } from '../spec/support/proxy/BrokerTaps';
import { FaultProxy } from '../spec/support/proxy/FaultProxy';
import { javaClasspath } from './build';
import { KAFKAS, LATENCIES, type Cell } from './cells';

/**
 * JVM flags that give the broker full JIT compilation and enough heap for 10,000 partitions. The brokers in the specs
 * need neither.
 */
export const BROKER_FLAGS = ['-Xmx4g', '-XX:TieredStopAtLevel=4'];

/** The cluster and the tools that a run of a client needs. */
export interface Surroundings {
  readonly cluster: RealCluster;
  /**
   * The proxy that adds network latency, or null if none is added. The broker advertises the proxy's address, so no
   * client can bypass the proxy.
   */
  readonly proxy: FaultProxy | null;
  readonly javaClasspath: string;
  readonly log: (line: string) => void;
}

interface ClusterKind extends Pick<Cell, 'kafka' | 'latencyMs'> {
  /**
   * If true, the broker keeps its default `group.initial.rebalance.delay.ms` of 3 s. If false, the delay is set to 0,
   * so that benchmarks do not wait for it needlessly.
   */
  readonly hasInitialDelay?: boolean;
}

/**
 * Starts a cluster with the given Kafka release and added network latency, calls `work`, and then stops the cluster.
 */
export async function withCluster<T>(
  { kafka, latencyMs, hasInitialDelay = false }: ClusterKind,
  log: Surroundings['log'],
  work: (surroundings: Surroundings) => Promise<T>,
): Promise<T> {
  const classpath = await javaClasspath(kafka);
  await using proxy = latencyMs === 0 ? null : await FaultProxy.to({ host: HOST, port: 0 });
  await using cluster = await RealCluster.start({
    kafka,
    jvmFlags: BROKER_FLAGS,
    brokerProperties: (broker) => {
      if (proxy !== null) proxy.target = broker;
      return Promise.resolve({
        ...(hasInitialDelay ? {} : { 'group.initial.rebalance.delay.ms': '0' }),
        ...(proxy === null ? {} : advertising(kafka, proxy)),
      });
    },
  });
  return await work({ log, cluster, proxy, javaClasspath: classpath });
}

/**
 * Starts one cluster for each combination of Kafka release and network latency that the workloads in `cells` need.
 * Calls `work` once per cluster, with the workloads that need that cluster.
 */
export async function forEachCluster(
  cells: readonly Cell[],
  log: Surroundings['log'],
  work: (surroundings: Surroundings, cells: readonly Cell[]) => Promise<void>,
): Promise<void> {
  for (const kafka of KAFKAS) {
    for (const latencyMs of LATENCIES) {
      const here = cells.filter((cell) => cell.kafka === kafka && cell.latencyMs === latencyMs);
      if (here.length > 0)
        await withCluster({ kafka, latencyMs }, log, (surroundings) => work(surroundings, here));
    }
  }
}

export function bootstrapServersOf({ brokers }: Pick<RealCluster, 'brokers'>): string {
  return brokers.map(({ host, port }) => `${host}:${port}`).join();
}
