import { setTimeout as delay } from 'node:timers/promises';

import { LineProcess } from '../../spec/support/LineProcess';
import { waitFor } from '../../spec/support/waitFor';
import { TOPIC_KIND } from '../cells';
import { javaCommand } from '../commands';
import { isRed } from '../figures';
import { rotated } from '../measureCell';
import type { Surroundings } from '../surroundings';
import { MemberProcess } from './MemberProcess';
import { JOIN, MEMBERS, type MemberName, type PartitionCount } from './plan';
import type { JoinFigures, JoinResult, JoinRun } from './results';
import { maxSilenceMs } from './silence';

/** How long to wait for a member to deliver messages. On a busy machine, a JVM can take over 30 s for its first one. */
const LIMIT_MS = 90_000;

/**
 * Puts a new topic under steady load. In each round and for each client, starts a new group with one member, and
 * measures the pause in delivery when a second member joins.
 */
export async function measureJoins(
  { cluster, javaClasspath, log }: Surroundings,
  partitions: PartitionCount,
  rounds: number,
): Promise<JoinResult> {
  const { loadIntervalMs, heartbeatMs, sessionMs } = JOIN;
  const topic = `bench-join-${partitions}`;
  const broker = cluster.brokers.map(({ host, port }) => `${host}:${port}`).join();
  await cluster.createTopic(topic, { partitions });
  const load = [broker, topic, partitions, TOPIC_KIND.sizeBytes, loadIntervalMs, 1];
  const [command, args] = javaCommand(javaClasspath, 'SteadyProducer', load);
  const producer = new LineProcess({ command, args, onLine: () => false });
  const runs: Record<MemberName, JoinRun[]> = { connector: [], kafkajs: [], java: [] };
  try {
    for (let round = 0; round < rounds; round++) {
      for (const name of rotated(MEMBERS, round)) {
        const job = { broker, topic, group: `${topic}-${name}-${round}`, heartbeatMs, sessionMs };
        const run = await joinOnce(() => new MemberProcess(name, job, javaClasspath), partitions).catch(
          (error: unknown) => ({ red: String(error) }),
        );
        if (producer.hasExited) throw new Error(`the producer has exited. ${producer.logTail()}`);
        runs[name].push(run);
        const text = isRed(run) ? `RED: ${run.red}` : `${run.joinMs} ms (alone: ${run.aloneMs} ms)`;
        log(`  round ${round + 1}, ${name}: ${text}`);
      }
    }
  } finally {
    await producer.kill();
  }
  return { partitions, runs };
}

async function joinOnce(startMember: () => MemberProcess, partitions: number): Promise<JoinFigures> {
  await using first = startMember();
  await untilDelivered([first], partitions, 'the first member reads all partitions');
  const aloneAt = Date.now();
  await delay(JOIN.watchMs);

  const joinAt = Date.now();
  await using second = startMember();
  await untilDelivered([second], partitions / 2, 'the second member reads half of the partitions');
  await delay(JOIN.watchMs);

  // Wait until all partitions deliver again, because the length of a pause is only known when it has ended.
  const endAt = Date.now();
  await untilDelivered([first, second], partitions, 'the group reads all partitions again');
  const deliveries = [...first.deliveries, ...second.deliveries];
  return {
    aloneMs: maxSilenceMs(deliveries, aloneAt, joinAt),
    joinMs: maxSilenceMs(deliveries, joinAt, endAt),
  };
}

/**
 * Waits until the members together have delivered a message from `partitions` different partitions. Only deliveries
 * after this call count.
 */
async function untilDelivered(
  members: readonly MemberProcess[],
  partitions: number,
  description: string,
): Promise<void> {
  const now = Date.now();
  await waitFor(() => new Set(members.flatMap((member) => member.partitionsAfter(now))).size >= partitions, {
    description,
    timeoutMs: LIMIT_MS,
    details: () => members.map((member) => member.process.logTail()).join('\n'),
  });
}
