import { setTimeout as delay } from 'node:timers/promises';

import { lostSessions } from '../../support/checker/excuses';
import { startCluster } from '../../support/cluster/startCluster';
import type { TestCluster } from '../../support/cluster/TestCluster';
import { FLAWLESS, type Flaws } from '../../support/group/TestGroup';
import { GroupOffsets } from '../../support/GroupOffsets';
import type { LocalMember } from '../../support/members/LocalMember';
import type { Hold } from '../../support/proxy/ZookeeperTap';
import {
  goalOf,
  newGroup,
  reach,
  RELEASES,
  stepsIn,
  tapFor,
  ZOOKEEPER_PROPERTIES,
  type Group,
  type Step,
} from '../support/migration';

const OUTAGE_MS = 60_000;
/** They end during the outage. The limit of a pause is the default one. */
const SESSIONS = {
  'zookeeper.session.timeout.ms': 30_000,
  'session.timeout.ms': 30_000,
  'rebalance.drain.timeout.ms': 2_000,
};
/** Broker 2 is only the coordinator. */
const ON_FIRST_BROKER = { assignment: [[1], [1]] };

interface Scene extends Step {
  readonly group: Group;
  readonly members: readonly LocalMember[];
  readonly hold: Hold;
}

/** One group for each of these phases, all held there. */
async function scenesOn(cluster: TestCluster): Promise<Scene[] & AsyncDisposable> {
  const steps = stepsIn('joining', 'switching', 'coordinator', 'returning');
  const groups: Group[] = [];
  const dispose = async (): Promise<void> => {
    await Promise.all(groups.map((group) => group[Symbol.asyncDispose]()));
  };
  const scenes = steps.map(async (step) => {
    let name = `${step.phase}-`;
    while ((await new GroupOffsets(cluster.brokers, name).coordinator()).id !== 2) name += 'x';
    const topics = { [step.phase]: ON_FIRST_BROKER };
    const group = await newGroup({ name, topics, store: step.store, properties: SESSIONS }, cluster);
    groups.push(group);
    const tap = await tapFor(group);
    const members = [await group.join({ zookeeperConnect: tap.connectString }), await group.join()];
    await group.settle();
    return { ...step, group, members, hold: await reach(step, group, tap) };
  });
  try {
    const all = await Promise.all(scenes);
    await sceneIn('coordinator', all).group.settle();
    return Object.assign(all, { [Symbol.asyncDispose]: dispose });
  } catch (error) {
    // Members that are left running would slow down the later spec files of this process.
    await Promise.allSettled(scenes);
    await dispose();
    throw error;
  }
}

function sceneIn(phase: string, scenes: readonly Scene[]): Scene {
  const scene = scenes.find((one) => one.phase === phase);
  if (scene === undefined) throw new Error(`There is no group in ${phase}`);
  return scene;
}

function problemsOf({ members }: Scene): string[] {
  return [
    ...new Set(members.flatMap(({ connector }) => connector.health().problems.map(({ code }) => code))),
  ];
}

/** Each group must get to its goal without another command. */
function flawsAfterRecovery(scenes: readonly Scene[]): Promise<Flaws[]> {
  const ends = scenes.map(async (scene) => {
    const { group, members } = scene;
    await group.untilPhase(goalOf(scene));
    await group.settle();
    await group.until('healthy members', () => problemsOf(scene).length === 0);
    for (const member of members) group.excuse(lostSessions(member));
    return group.end();
  });
  return Promise.all(ends);
}

describe('groups in the middle of a migration', () => {
  it.each(RELEASES)('outlast a minute without ZooKeeper on Kafka %s', async (kafka) => {
    await using cluster = await startCluster({
      on: 'both',
      kafka,
      brokers: 2,
      zookeeperProperties: ZOOKEEPER_PROPERTIES,
    });
    await using scenes = await scenesOn(cluster);
    await cluster.stopZookeeper();
    for (const { hold } of scenes) hold.release();
    await delay(OUTAGE_MS);

    expect(problemsOf(sceneIn('switching', scenes))).toContain('MIGRATION_STALLED');
    // The phase metadata in Kafka lets a group that has not gone back yet read on.
    for (const moved of ['coordinator', 'returning'].map((phase) => sceneIn(phase, scenes))) {
      await moved.group.untilPhase('coordinator');
      await moved.group.settle();
      expect(problemsOf(moved)).toEqual([]);
      expect(moved.members.flatMap((member) => member.eventsOf('session:lost'))).toEqual([]);
    }
    await cluster.startZookeeper();
    expect(await flawsAfterRecovery(scenes)).toEqual(scenes.map(() => FLAWLESS));
  });

  it.each(RELEASES)('outlast a minute without the coordinator on Kafka %s', async (kafka) => {
    await using cluster = await startCluster({
      on: 'both',
      kafka,
      brokers: 2,
      zookeeperProperties: ZOOKEEPER_PROPERTIES,
    });
    await using scenes = await scenesOn(cluster);
    await cluster.stopBroker(2);
    for (const { hold } of scenes) hold.release();
    await delay(OUTAGE_MS);

    // Those that have not moved yet read through ZooKeeper meanwhile.
    const staying = ['joining', 'switching'].map((phase) => sceneIn(phase, scenes));
    for (const { group } of staying) await group.settle();
    await cluster.startBroker(2);
    expect(await flawsAfterRecovery(scenes)).toEqual(scenes.map(() => FLAWLESS));
  });
});
