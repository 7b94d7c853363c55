import { setTimeout as delay } from 'node:timers/promises';

import { waitFor } from '../../spec/support/waitFor';
import { medianOf } from '../figures';
import { growTopic } from '../loadTopic';
import { workingCpuMs } from '../machine';
import { rotated } from '../measureCell';
import { RandomProducer } from '../RandomProducer';
import { LoadCluster, TOPIC, type LoadSurroundings } from './LoadCluster';
import { LOAD, type LoadClient } from './plan';
import type { FetchRun, WindowFigures } from './results';

/**
 * Measures each client in turn while it reads all partitions of one broker, first with no traffic and then with light
 * traffic.
 */
export async function measureFetches(surroundings: LoadSurroundings): Promise<FetchRun[]> {
  const { plan, log } = surroundings;
  await using cluster = await LoadCluster.start(surroundings, 1);
  const { servers } = cluster;
  const [broker] = servers.brokers;
  if (broker === undefined) throw new Error('the cluster has no broker');
  await servers.createTopic(TOPIC);
  const runs: FetchRun[] = [];
  let created = 1;
  for (const partitions of plan.partitionCounts) {
    await growTopic(servers, TOPIC, created, partitions);
    created = partitions;
    using producer = new RandomProducer(broker, TOPIC, partitions, LOAD.messageBytes);
    await producer.writeToAll();
    for (let round = 0; round < plan.rounds; round++) {
      for (const client of rotated(plan.clients, round)) {
        const figures = await measureOnce(cluster, producer, client, `load-${runs.length}`, plan.windowMs);
        runs.push({ client, partitions, ...figures });
        const [idleMs, busyMs] = [figures.idle, figures.busy].map((one) => one.brokerMsPerSecond.toFixed(0));
        log(`  ${partitions} partitions, round ${round + 1}, ${client}: broker ${idleMs} and ${busyMs} ms/s`);
      }
    }
  }
  return runs;
}

async function measureOnce(
  cluster: LoadCluster,
  producer: RandomProducer,
  client: LoadClient,
  group: string,
  windowMs: number,
): Promise<Pick<FetchRun, 'idle' | 'busy'>> {
  const { servers, traffic } = cluster;
  await using member = cluster.startMember(client, group, { 'enable.auto.commit': 'false' });
  const read = async () => ({
    atMs: performance.now(),
    fetches: traffic.totalOf(group, 'fetches'),
    bytes: traffic.totalOf(group, 'fetchBytes'),
    brokerMs: await workingCpuMs(servers.pid),
    clientMs: await workingCpuMs(member.process.pid),
  });
  const measure = async (spend: (ms: number) => Promise<void>): Promise<WindowFigures> => {
    await spend(LOAD.settleMs);
    producer.sentAtMs.clear();
    const before = await read();
    await spend(windowMs);
    const after = await read();
    const seconds = (after.atMs - before.atMs) / 1_000;
    return {
      fetchesPerSecond: (after.fetches - before.fetches) / seconds,
      bytesPerFetch: (after.bytes - before.bytes) / (after.fetches - before.fetches),
      brokerMsPerSecond: (after.brokerMs - before.brokerMs) / seconds,
      clientMsPerSecond: (after.clientMs - before.clientMs) / seconds,
    };
  };
  await cluster.untilFetching(member, group);
  const idle = await measure((ms) => delay(ms));
  const busy = await measure((ms) =>
    producer.write((ms / 1_000) * LOAD.messagesPerSecond, LOAD.messagesPerSecond),
  );
  const delaysMs = (): number[] =>
    member.deliveries.flatMap(({ partition, offset, atMs }) => {
      const sentAtMs = producer.sentAtMs.get(`${partition}@${offset}`);
      return sentAtMs === undefined ? [] : atMs - sentAtMs;
    });
  await waitFor(() => delaysMs().length === producer.sentAtMs.size, {
    description: `${client} delivers each message once`,
    details: () => member.process.logTail(),
  });
  return { idle, busy: { ...busy, delayMs: medianOf(delaysMs()) } };
}
