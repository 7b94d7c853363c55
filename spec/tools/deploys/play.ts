import { setTimeout as sleep } from 'node:timers/promises';

import { slicesOf } from '../../../lib/common/groupBy';
import { EmbeddedCluster } from '../../../lib/testing';
import { Draw } from '../../support/Draw';
import type { Simulation } from '../schedules/simulated/Simulation';
import { isLive, Ledger, type Period } from './Ledger';
import { drawKey, drawWorkMs } from './messages';
import { Service, TOPIC } from './Service';
import { GROUPS, RUN, type Figures, type Workload } from './Workload';

const PRODUCER_BATCH = 50;
/** Longer than the slowest call. */
const CATCH_UP_MS = 70_000;

export async function play(simulation: Simulation, workload: Workload, seed: number): Promise<Figures> {
  const { members, partitions, backlog } = GROUPS[workload.change];
  const cluster = await EmbeddedCluster.start({
    seed,
    kafka: '3.9',
    topics: { [TOPIC]: partitions },
    zookeeperProperties: { tickTime: 3000 },
  });
  const ledger = new Ledger();
  const service = new Service(simulation, cluster.zookeeperConnect, workload, ledger);
  // The topic is still empty, so these rebalances repeat nothing.
  for (let n = 0; n < members; n += 1) await service.startMember();
  await sleep(RUN.stepMs);

  const [draw, value] = [new Draw(seed), Buffer.alloc(RUN.valueBytes)];
  const produce = (partition: number, keys: readonly number[]): void => {
    const messages = keys.map((key) => ({ partition, key: `${partition}-${key}`, value }));
    for (const place of cluster.produce(TOPIC, messages))
      ledger.add(place.partition, drawWorkMs(workload.handler, draw));
  };
  const all = Array.from({ length: partitions }, (_, partition) => partition);
  const [live, behind] = [all.filter(isLive), all.filter((partition) => !isLive(partition))];
  for (const partition of behind) {
    const belongs = (key: number): boolean => behind[key % behind.length] === partition;
    const keys = Array.from({ length: backlog }, (_, offset) =>
      drawKey(workload.keys, offset, belongs, draw),
    );
    for (const batch of slicesOf(keys, PRODUCER_BATCH)) produce(partition, batch);
  }
  // Each live message has a key of its own.
  const producer =
    live.length === 0
      ? undefined
      : setInterval(() => produce(draw.one(live), [Date.now()]), RUN.liveIntervalMs);

  const calmMs = workload.handler === '500 ms' ? RUN.longCalmMs : RUN.calmMs;
  const before = await calm(calmMs);
  const steps: Period[] = [];
  for (let n = 0; n < members; n += 1) {
    if (n > 0) steps.push(await calm(RUN.stepMs));
    await service.startMember();
    if (workload.change === 'join') break;
    steps.push(await calm(RUN.stepMs));
    await service.stopOldest();
  }
  const after = await calm(calmMs);
  if (!ledger.hasBacklogs) throw new Error('A backlog ended before the measurement did');

  // Repeats and losses show only when the group has read everything.
  clearInterval(producer);
  service.isSlow = false;
  await sleep(CATCH_UP_MS);
  return {
    repeats: ledger.repeats,
    lost: ledger.unfinished,
    perSecondBefore: ledger.perSecond(before),
    perSecond: ledger.perSecond({ fromMs: before.fromMs, toMs: after.toMs }),
    liveWaitMs: ledger.longestLiveWaitMs([before, ...steps, after]),
  };
}

async function calm(ms: number): Promise<Period> {
  const fromMs = Date.now();
  await sleep(ms);
  return { fromMs, toMs: Date.now() };
}
