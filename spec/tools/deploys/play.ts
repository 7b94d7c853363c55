import { setTimeout as sleep } from 'node:timers/promises';

import type { Simulation } from '../schedules/simulated/Simulation';
import { isLive, type Period } from './Ledger';
import { READ } from './loops';
import { drawKey, drawWorkMs } from './messages';
import { Scene } from './Scene';
import { GROUPS, RUN, type Figures, type Workload } from './Workload';

export async function play(simulation: Simulation, workload: Workload, seed: number): Promise<Figures> {
  const { members, partitions, backlog: usualBacklog } = GROUPS[workload.change];
  // With the heavy tail, rebalances wait for the whole drain timeout, so the run is longer.
  const backlog = workload.handler === 'heavy tail' ? 2 * usualBacklog : usualBacklog;
  const isBulk = workload.handler.endsWith('per batch');
  const scene = await Scene.start(simulation, seed, {
    members,
    partitions,
    read: (stream, started) =>
      READ[workload.loop](stream, async (messages) => {
        for (const call of isBulk ? [messages] : messages.map((message) => [message]))
          await started.call(call);
      }),
  });
  const { draw, ledger, service } = scene;
  const produce = (partition: number, keys: readonly number[]): void =>
    scene.produce(
      partition,
      keys.map((key) => ({ key, workMs: drawWorkMs(workload.handler, draw) })),
    );
  const all = Array.from({ length: partitions }, (_, partition) => partition);
  const [live, behind] = [all.filter(isLive), all.filter((partition) => !isLive(partition))];
  for (const partition of behind) {
    const belongs = (key: number): boolean => behind[key % behind.length] === partition;
    const keys = Array.from({ length: backlog }, (_, offset) =>
      drawKey(workload.keys, offset, belongs, draw),
    );
    produce(partition, keys);
  }
  // Live partitions have no backlog, and get their messages during the run. The current time serves as the key, so that
  // each of these messages has a different key.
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

  clearInterval(producer);
  await scene.catchUp();
  return {
    repeats: ledger.repeats,
    lost: ledger.unfinished,
    perSecondBefore: ledger.perSecond(before),
    perSecond: ledger.perSecond({ fromMs: before.fromMs, toMs: after.toMs }),
    liveWaitMs: ledger.longestLiveWaitMs([before, ...steps, after]),
  };
}

export async function calm(ms: number): Promise<Period> {
  const fromMs = Date.now();
  await sleep(ms);
  return { fromMs, toMs: Date.now() };
}
