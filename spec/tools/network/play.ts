import { setTimeout as delay } from 'node:timers/promises';

import { errorText } from '../../../lib/common/errorText';
import { rolesOf } from '../../support/ensemble';
import { countsOf, pausesOf, type Counts } from './counts';
import { range, seconds, type Fault, type Scene } from './faults';
import { ZOOKEEPERS } from './Network';
import { NetworkGroup, type Place } from './NetworkGroup';

/**
 * How long the groups run before the fault, so that the members have processed messages that they have not committed
 * yet.
 */
const BEFORE_MS = 10_000;
/**
 * How long the fault continues after the groups have recovered from it. Once the network is restored, the groups run
 * for this long again before they are shut down.
 */
const AFTER_MS = 15_000;
const LIMITS: Partial<Counts> = { lost: 0, unexplained: 0, twoReaders: 0, wrong: 0 };

/**
 * Starts new consumer groups, causes the network fault, and prints what happens. Resolves with a list of the failures.
 */
export async function play(fault: Fault, place: Place): Promise<string[]> {
  const groups = fault.kinds.map((kind) => new NetworkGroup(place, kind));
  try {
    const { leader } = await rolesOf(place.cluster);
    const server = ZOOKEEPERS.find((_, n) => (n + 1 === leader) === (fault.server === 'leader'));
    if (server === undefined) throw new Error(`Unknown ZooKeeper server ${leader}`);
    const others = ZOOKEEPERS.filter((host) => host !== server);
    await place.network.withoutRoutes('member1', others, () =>
      place.network.withoutRoutes('member2', [server], async () => {
        for (const group of groups) await group.start();
      }),
    );
    await delay(BEFORE_MS);

    const startMs = Date.now();
    const note = (text: string): void =>
      console.log(`${seconds(Date.now() - startMs).padStart(7)} s  ${text}`);
    note(`the fault starts at ${new Date(startMs).toISOString()}`);
    const failures = await goThrough(fault, { ...place, groups, server, note });
    return [...failures, ...groups.flatMap((group) => judge(fault, group, startMs))];
  } finally {
    for (const group of groups) await group[Symbol.asyncDispose]();
  }
}

/**
 * Causes the fault, restores the network and shuts down the groups. If a step fails, the remaining steps still run,
 * because the final message counts help to explain the failure.
 */
async function goThrough(fault: Fault, scene: Scene): Promise<string[]> {
  const failures: string[] = [];
  const fail = (error: unknown): void => void failures.push(errorText(error));
  await fault.play(scene).catch(fail);
  await delay(AFTER_MS);
  const dropped = scene.network.heal();
  scene.note(`the fault ends, after ${dropped} dropped packets`);
  if (dropped === 0) failures.push('The fault has dropped no packet');
  await delay(AFTER_MS);
  for (const group of scene.groups) {
    await group.settle().catch(fail);
    await group.end().catch(fail);
  }
  return failures;
}

function judge(fault: Fault, { name, produced, processes }: NetworkGroup, startMs: number): string[] {
  const counts = countsOf(produced, processes);
  const pauses = pausesOf(processes, startMs).map((all) => Math.max(...all));
  const figures = Object.entries(counts).map((entry) => entry.join('='));
  console.log(
    `  ${name}: produced=${produced.length} ${figures.join(' ')}, partitions paused for ${range(pauses)}`,
  );

  const exceeded = Object.entries({ ...LIMITS, ...fault.limits?.(counts) }).flatMap(([key, limit]) => {
    const count = counts[key as keyof Counts];
    return count > limit ? [`${key}=${count}, but the limit is ${limit}`] : [];
  });
  const errors = processes.flatMap((member) => member.errors.map(({ message }) => message));
  return [...exceeded, ...errors].map((text) => `${name}: ${text}`);
}
