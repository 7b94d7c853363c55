import { lostSessions } from '../../support/checker/excuses';
import { zookeeper } from '../../support/cluster/useCluster';
import { FLAWLESS } from '../../support/group/TestGroup';
import type { NodeMember } from '../../support/members/NodeMember';
import { precompile } from '../../support/precompile';
import type { ZookeeperRecord, ZookeeperTap } from '../../support/proxy/ZookeeperTap';
import {
  goalOf,
  newGroup,
  onEachRelease,
  SHARED_STEPS,
  setOut,
  STEPS,
  stepsIn,
  tapFor,
  type Group,
  type Step,
} from '../support/migration';

/** A request of the migration controller in the middle of a step. */
interface Moment extends Pick<Step, 'way' | 'store'> {
  readonly what: string;
  readonly isNow: (record: ZookeeperRecord) => boolean;
}

const MOMENTS: readonly Moment[] = [
  {
    what: 'has created a lock, but not its child',
    way: 'switch',
    store: 'zookeeper',
    isNow: ({ op, data }) => op === 'create' && data === 'coordinator',
  },
  {
    what: 'has recorded the switch, but does not know it',
    way: 'switch',
    store: 'kafka',
    isNow: ({ op, data }) => op === 'setData' && data?.includes('"phase":"coordinator"') === true,
  },
  {
    what: 'has begun to remove the locks',
    way: 'back',
    store: 'zookeeper',
    isNow: ({ op, path }) => op === 'delete' && path?.endsWith('/locked') === true,
  },
];

/** If a victim's session expired on a busy machine, it could miss the step that its test waits for. */
const VICTIM_SESSIONS = { 'zookeeper.session.timeout.ms': 20_000, 'session.timeout.ms': 20_000 };

/** Resolves with the migration controller, which is a process behind this tap. */
async function joinControllerAndOther(group: Group, tap: ZookeeperTap): Promise<NodeMember> {
  const controller = await group.joinProcess({
    zookeeperConnect: tap.connectString,
    properties: VICTIM_SESSIONS,
  });
  await group.until('a migration controller', () => zookeeper.exists(`${group.paths.migration}/steward`));
  await group.join();
  await group.settle();
  return controller;
}

/** On a busy machine, its session may have ended before. */
async function kill(group: Group, victim: NodeMember): Promise<void> {
  await group.kill(victim);
  group.excuse(lostSessions(victim));
}

/** The survivor must get all partitions, and then a switch must still work in the other direction. */
async function killAndGoOn(group: Group, victim: NodeMember, step: Pick<Step, 'way'>): Promise<void> {
  await kill(group, victim);
  await group.untilPhase(goalOf(step));
  await group.settle();
  await (step.way === 'switch' ? group.back() : group.switch());
  await group.settle();
}

precompile('lib');

describe('a group gets to its goal, and repeats only what was not committed,', () => {
  onEachRelease(() => {
    it.concurrent.each(STEPS)('if the migration controller is killed in $phase ($way)', async (step) => {
      await using group = await newGroup({ store: step.store });
      const tap = await tapFor(group);
      const victim = await joinControllerAndOther(group, tap);
      await setOut(group, tap, step, () => victim.pauseAt(`in the phase ${step.phase}`));
      await killAndGoOn(group, victim, step);
      expect(await group.end()).toEqual(FLAWLESS);
    });

    it.concurrent.each(SHARED_STEPS)('if another member is killed in $phase ($way)', async (step) => {
      await using group = await newGroup({ store: step.store });
      const tap = await tapFor(group);
      // With the default limit, the migration controller may give up the pause before the victim's session has expired.
      await group.join({
        zookeeperConnect: tap.connectString,
        properties: { 'rebalance.drain.timeout.ms': 2_000 },
      });
      const victim = await group.joinProcess({ properties: VICTIM_SESSIONS });
      await group.settle();
      await setOut(group, tap, step, () => victim.pauseAt(`in the phase ${step.phase}`));
      await killAndGoOn(group, victim, step);
      expect(await group.end()).toEqual(FLAWLESS);
    });

    it.concurrent.each(MOMENTS)('if the migration controller is killed when it $what', async (moment) => {
      await using group = await newGroup({ store: moment.store });
      const tap = await tapFor(group);
      const victim = await joinControllerAndOther(group, tap);
      const { held } = await setOut(group, tap, moment, () => tap.hold(moment.isNow));
      await group.until(`a migration controller that ${moment.what}`, () => held);
      await killAndGoOn(group, victim, moment);
      expect(await group.end()).toEqual(FLAWLESS);
    });

    it.concurrent.each(stepsIn('preparing', 'switching', 'returning'))(
      'if its only member is killed in $phase, and another one starts',
      async (step) => {
        await using group = await newGroup({ store: step.store });
        const tap = await tapFor(group);
        const victim = await group.joinProcess({ properties: VICTIM_SESSIONS });
        await group.settle();
        await setOut(group, tap, step, () => victim.pauseAt(`in the phase ${step.phase}`));
        await kill(group, victim);
        await group.join();
        await group.untilPhase(goalOf(step));
        await group.settle();
        expect(await group.end()).toEqual(FLAWLESS);
      },
    );
  });
});
