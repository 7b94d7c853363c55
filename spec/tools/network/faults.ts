import { setTimeout as delay } from 'node:timers/promises';

import { modeOf } from '../../support/ensemble';
import { GroupOffsets } from '../../support/GroupOffsets';
import { waitFor } from '../../support/waitFor';
import { pausesOf, type Counts } from './counts';
import { ZOOKEEPERS, type Host } from './Network';
import { zookeeperOn } from './NetworkCluster';
import type { Kind, NetworkGroup, Place } from './NetworkGroup';

export interface Scene extends Place {
  readonly groups: readonly NetworkGroup[];
  /**
   * The ZooKeeper server that the first member of each group is connected to. The second member uses another server.
   */
  readonly server: Host;
  /** Prints an event, with the time since the start of the fault. */
  readonly note: (text: string) => void;
}

export interface Fault {
  /** The kinds of group to test. One group of each kind runs during the fault. */
  readonly kinds: readonly Kind[];
  /**
   * Set this to 'leader' to connect each group's first member to the ZooKeeper leader. By default, that member connects
   * to a follower.
   */
  readonly server?: 'leader';
  /**
   * Starts the fault, and rejects if it does not have the expected effect. The caller restores the network afterwards.
   */
  readonly play: (scene: Scene) => Promise<void>;
  /**
   * Given the measured counts (lost messages, repeated messages and so on), returns the highest values that are
   * acceptable for this fault. By default, no lost, wrong, unexpectedly repeated or concurrently read message is
   * allowed.
   */
  readonly limits?: (counts: Counts) => Partial<Counts>;
}

const POLLING = { timeoutMs: 90_000, intervalMs: 250 };
/** The default `session.timeout.ms` of a coordinator group. */
const DEFAULT_SESSION_MS = 45_000;
const IN_ZOOKEEPER: readonly Kind[] = ['zookeeper', 'cooperative-zookeeper'];
const OF_BOTH: readonly Kind[] = ['zookeeper', 'coordinator'];

/** Allows one repeated message per lost session, because a member has at most one message in flight. */
const onlyUnfinished = ({ lostSessions }: Counts): Partial<Counts> => ({ repeated: lostSessions });

export const FAULTS: Readonly<Record<string, Fault>> = {
  'leader-vanishes': {
    kinds: IN_ZOOKEEPER,
    server: 'leader',
    limits: onlyUnfinished,
    async play(scene) {
      scene.network.unplug(scene.server);
      await untilSessionsLost(scene);
      await untilElected(scene);
      await untilReading(scene);
    },
  },
  'leader-isolated': {
    kinds: IN_ZOOKEEPER,
    server: 'leader',
    limits: onlyUnfinished,
    async play(scene) {
      scene.network.separate(scene.server, ZOOKEEPERS);
      // Keep member2 from connecting to the old ZooKeeper leader, because the outcome would depend on timing. A member
      // that connects early keeps its session. A member that connects later may be told that its session has expired,
      // although the other servers still have the session.
      await scene.network.withoutRoutes('member2', [scene.server], () => untilSessionsLost(scene));
      await untilElected(scene);
      await untilReading(scene);
    },
  },
  'follower-isolated': {
    kinds: IN_ZOOKEEPER,
    async play(scene) {
      scene.network.separate(scene.server, ZOOKEEPERS);
      await until(
        scene,
        'the follower has stopped serving',
        async () => (await modeOf(zookeeperOn(scene.server))) === undefined,
      );
      await untilReading(scene);
    },
  },
  'member-cut-off': {
    kinds: OF_BOTH,
    async play(scene) {
      scene.network.unplug('member1');
      await untilTakenOver(scene);
    },
  },
  // member1 loses ZooKeeper and the group coordinator (broker 3), but can still fetch from the other brokers. It must
  // notice by itself that its session has timed out, or it would keep reading alongside the new owner of its
  // partitions.
  'member-isolated': {
    kinds: OF_BOTH,
    async play(scene) {
      scene.network.separate('member1', [...ZOOKEEPERS, 'broker3']);
      await untilTakenOver(scene);
    },
  },
  'member-deaf': {
    kinds: OF_BOTH,
    async play(scene) {
      scene.network.deafen('member1');
      await untilTakenOver(scene);
    },
  },
  'coordinator-deposed': {
    kinds: ['coordinator'],
    // Two members may read the same partition for the few seconds that they need to find the new coordinator, so up to
    // 199 repeated messages are allowed. A previous owner that never stops reading still exceeds this limit, because
    // each partition gets 240 messages during the 60 s delay below.
    limits: () => ({ repeated: 199, unexplained: 199, twoReaders: 199 }),
    async play(scene) {
      scene.network.separate('broker3', ZOOKEEPERS);
      await untilNewCoordinator(scene);
      // Members that have stayed with the old coordinator expire at the new one, and the third gets their partitions.
      await delay(DEFAULT_SESSION_MS);
      for (const group of scene.groups) await group.joinOn('member3');
      scene.note('a third member has joined');
      await delay(60_000);
      await untilCommitting(scene);
    },
  },
  'coordinator-vanishes': {
    kinds: ['coordinator'],
    async play(scene) {
      scene.network.unplug('broker3');
      await untilNewCoordinator(scene);
      const readyMs = Date.now();
      await untilReading(scene);
      const waits = scene.groups.flatMap(({ processes }) =>
        pausesOf(processes, readyMs).map(([first = 0]) => first),
      );
      scene.note(`they resumed ${range(waits)} after the new coordinator was ready`);
      await untilCommitting(scene);
    },
  },
};

export function faultOf(name: string): Fault {
  const fault = FAULTS[name];
  if (fault !== undefined) return fault;
  throw new Error(`Unknown fault "${name}". Valid values: ${Object.keys(FAULTS).join(', ')}`);
}

export const seconds = (ms: number): string => (ms / 1000).toFixed(1);
export const range = (ms: readonly number[]): string =>
  `${seconds(Math.min(...ms))} to ${seconds(Math.max(...ms))} s`;

async function until({ note }: Scene, description: string, condition: () => unknown): Promise<void> {
  await waitFor(condition, { ...POLLING, description });
  note(description);
}

async function untilSessionsLost(scene: Scene): Promise<void> {
  await until(scene, 'each group has lost a session', () =>
    scene.groups.every(({ processes }) => processes.some((one) => one.eventsOf('session:lost').length > 0)),
  );
}

async function untilElected(scene: Scene): Promise<void> {
  const others = ZOOKEEPERS.filter((host) => host !== scene.server).map(zookeeperOn);
  await until(scene, 'another ZooKeeper server leads', async () =>
    (await Promise.all(others.map(modeOf))).includes('leader'),
  );
}

async function untilReading(scene: Scene): Promise<void> {
  await Promise.all(scene.groups.map((group) => group.progress()));
  scene.note('all partitions are being read');
}

async function untilTakenOver(scene: Scene): Promise<void> {
  await until(scene, 'the second member owns all partitions', () =>
    scene.groups.every(({ processes, partitions }) => processes[1]?.owned.size === partitions.length),
  );
  await untilReading(scene);
}

/**
 * Returns a client that looks up a group's coordinator and offsets. It asks only broker 1, the controller, because
 * broker 3 still claims to be the coordinator while it is cut off from ZooKeeper.
 */
const offsetsOf = ({ cluster, name }: NetworkGroup): GroupOffsets =>
  new GroupOffsets(cluster.brokers.slice(0, 1), name);

async function untilNewCoordinator(scene: Scene): Promise<void> {
  for (const group of scene.groups) {
    const offsets = offsetsOf(group);
    await until(
      scene,
      'a new coordinator is ready',
      async () => (await offsets.coordinator()).id !== 3 && (await offsets.stored(group.topic, 0)) >= 0,
    );
  }
}

async function untilCommitting(scene: Scene): Promise<void> {
  for (const group of scene.groups) {
    const stored = (): Promise<number[]> =>
      Promise.all(group.partitions.map((n) => offsetsOf(group).stored(group.topic, n)));
    const before = await stored();
    await until(scene, 'the new coordinator gets commits of all partitions', async () =>
      (await stored()).every((offset, n) => offset > (before[n] ?? 0)),
    );
  }
}
