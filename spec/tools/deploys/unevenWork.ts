/**
 * Workloads in which messages keep arriving and handler times vary. They guard against regressions: a change to the
 * connector's handler scheduling that speeds up a steady backlog can easily slow these workloads down.
 */
import { setTimeout as sleep } from 'node:timers/promises';

import type { ForEachOptions } from '../../../lib';
import type { Draw } from '../../support/Draw';
import type { Simulation } from '../schedules/simulated/Simulation';
import { calm } from './play';
import { Scene, type SceneOptions, type Sent } from './Scene';
import { RUN } from './Workload';

export type UnevenFigures = Readonly<Record<string, number>>;

interface UnevenCase extends SceneOptions {
  readonly play: (scene: Scene) => Promise<UnevenFigures>;
}

/** Returns a random time between 0.5 and 1.5 times `ms`. */
const about = (ms: number, draw: Draw): number => ms / 2 + draw.number(ms + 1);

const times = (length: number, make: (index: number) => Sent): Sent[] =>
  Array.from({ length }, (_, index) => make(index));

const byKey =
  (options: ForEachOptions = {}): SceneOptions['read'] =>
  (stream, scene) =>
    stream.forEach((message) => scene.call([message]), {
      order: 'key',
      concurrency: RUN.concurrency,
      ...options,
    });

/**
 * Builds a workload that measures how much one busy key delays the other keys. Every 100 ms (one tick), the busy key
 * gets `countAt(tick)` messages that take about `workMs` each, and a new key gets one that takes about 50 ms.
 */
function besideOneKey(workMs: number, countAt: (tick: number) => number): UnevenCase {
  return {
    read: byKey(),
    async play(scene) {
      const { draw, ledger } = scene;
      const isOther: boolean[] = [];
      for (let tick = 0; tick < 900; tick += 1) {
        const own = times(countAt(tick), () => ({ key: 'one', workMs: about(workMs, draw) }));
        scene.produce(0, [...own, { key: tick, workMs: about(50, draw) }]);
        isOther.push(...own.map(() => false), true);
        await sleep(100);
      }
      await calm(RUN.calmMs);
      return { longestWaitMs: Math.max(...ledger.waitsMs.filter((_, offset) => isOther[offset])) };
    },
  };
}

/**
 * Builds a CPU-bound workload. For a fraction (`share`) of the messages, the handler blocks the process for
 * `expensiveMs`. For the others, it blocks for 1 ms.
 */
function computing(share: number, expensiveMs: number): UnevenCase {
  let longBlocks = 0;
  return {
    read: (stream, scene) =>
      stream.forEachBatch(async ({ messages }) => {
        if ((await scene.compute(messages)) > 3_000) longBlocks += 1;
      }),
    async play(scene) {
      const { draw, ledger, service } = scene;
      // The first 1,000 messages are cheap. If the first batch blocked the process until its session expired, the
      // connector would keep its batches small for minutes, which would distort the measurement.
      scene.produce(
        0,
        times(200_000, (key) => ({ key, workMs: key >= 1_000 && draw.chance(share) ? expensiveMs : 1 })),
      );
      const perSecond = ledger.perSecond(await calm(RUN.longCalmMs));
      return { lostSessions: service.lostSessions, longBlocks, perSecond };
    },
  };
}

/** Builds a workload with 500 new messages per second, whose handler simulates one database insert per batch. */
function liveInserts(loop: 'batches' | 'forEachBatch', partitions: number, insertMs: number): UnevenCase {
  return {
    brokers: 3,
    partitions,
    async read(stream, scene) {
      if (loop === 'forEachBatch') await stream.forEachBatch(({ messages }) => scene.call(messages));
      else for await (const { messages } of stream.batches()) await scene.call(messages);
    },
    async play(scene) {
      const { draw, ledger } = scene;
      for (let key = 0; key < 6_000; key += 1) {
        scene.produce(
          draw.number(partitions),
          times(5, () => ({ key, workMs: about(insertMs, draw) })),
        );
        await sleep(10);
      }
      await calm(10_000);
      const waitsMs = ledger.waitsMs.sort((a, b) => a - b);
      return { medianWaitMs: waitsMs[waitsMs.length >> 1] ?? NaN };
    },
  };
}

function backlog(concurrency: number, messageAt: (offset: number, draw: Draw) => Sent): UnevenCase {
  return {
    read: byKey({ concurrency }),
    async play(scene) {
      scene.produce(
        0,
        times(40_000, (offset) => messageAt(offset, scene.draw)),
      );
      return { perSecond: scene.ledger.perSecond(await calm(3 * RUN.calmMs)) };
    },
  };
}

/**
 * Builds a workload in which a second member joins the group while the lag is about 900 messages, and counts the
 * messages that are then processed twice. A quarter of the messages share a key, on which the handler falls behind.
 */
function joinAtShortLag(options: ForEachOptions): UnevenCase {
  return {
    read: byKey(options),
    async play(scene) {
      const { draw, ledger, service } = scene;
      for (let key = 0; key < 1_500; key += 1) {
        scene.produce(0, [{ key: key % 4 === 0 ? 'hot' : key, workMs: about(50, draw) }]);
        await sleep(5);
      }
      await service.startMember();
      await calm(RUN.calmMs);
      return { repeats: ledger.repeats };
    },
  };
}

const CASES = {
  'a key with 500 messages in 5 s': besideOneKey(50, (tick) => (tick < 50 ? 10 : 0)),
  'a key with calls of 3 s': besideOneKey(3_000, (tick) => Number(tick < 600 && tick % 10 === 0)),
  'one message in 100 computes for 300 ms': computing(1 / 100, 300),
  'one message in 100 computes for 700 ms': computing(1 / 100, 700),
  'one message in 300 computes for 800 ms': computing(1 / 300, 800),
  'batches() on 12 live partitions': liveInserts('batches', 12, 100),
  'batches() on 48 live partitions': liveInserts('batches', 48, 50),
  'forEachBatch on 12 live partitions': liveInserts('forEachBatch', 12, 100),
  'a backlog of 100 keys in 100 slots': backlog(100, (_, draw) => ({ key: draw.number(100), workMs: 500 })),
  'a backlog of 50 keys in 50 slots': backlog(50, (_, draw) => ({
    key: draw.number(50),
    workMs: about(300, draw),
  })),
  'a backlog whose hot key changes': backlog(RUN.concurrency, (offset, draw) => ({
    key: draw.chance(0.5) ? `hot-${Math.floor(offset / 1_200)}` : offset,
    workMs: about(50, draw),
  })),
  'a join at a lag of 900': joinAtShortLag({}),
  'a join at a lag of 900, with a maxAhead of 30': joinAtShortLag({ maxAhead: 30 }),
};

export type UnevenWork = keyof typeof CASES;

export async function playUneven(
  simulation: Simulation,
  name: UnevenWork,
  seed: number,
): Promise<UnevenFigures> {
  const scene = await Scene.start(simulation, seed, CASES[name]);
  const figures = await CASES[name].play(scene);
  await scene.catchUp();
  return { ...figures, lost: scene.ledger.unfinished };
}
