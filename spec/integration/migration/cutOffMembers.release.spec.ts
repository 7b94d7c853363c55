import { setTimeout as delay } from 'node:timers/promises';

import { committedBy, lostSessions, uncommitted } from '../../support/checker/excuses';
import { zookeeper } from '../../support/cluster/useCluster';
import { FLAWLESS } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { ownersOf } from '../../support/ownership';
import { MemberRoutes } from '../../support/proxy/MemberRoutes';
import type { ZookeeperTap } from '../../support/proxy/ZookeeperTap';
import {
  goalOf,
  inPhase,
  newGroup,
  onEachRelease,
  reach,
  setOut,
  SHARED_STEPS,
  SHORT_SESSIONS,
  STEPS,
  stepsIn,
  tapFor,
  type Group,
  type Step,
} from '../support/migration';

const FLAPS = 12;
const FLAP_MS = 250;

const CASES = [
  ...STEPS.map((step) => ({ ...step, who: 'the migration controller' })),
  ...SHARED_STEPS.map((step) => ({ ...step, who: 'another member' })),
];

const routes = new MemberRoutes();
afterAll(() => routes[Symbol.asyncDispose]());

interface Scene {
  readonly victim: LocalMember;
  readonly other: LocalMember;
  /** Between the victim and ZooKeeper. */
  readonly tap: ZookeeperTap;
  /** Gives the command, and runs the fault as soon as the victim learns of the phase. */
  readonly strike: (fault: () => unknown) => Promise<unknown>;
}

/** The victim's client id is the name of the group. */
async function sceneOf(group: Group, step: Step & { readonly who: string }): Promise<Scene> {
  const [tap, otherTap] = [await tapFor(group), await tapFor(group)];
  const properties = { ...SHORT_SESSIONS, 'client.id': group.name, 'auto.commit.interval.ms': 500 };
  const victim = group.prepare({ zookeeperConnect: tap.connectString, properties });
  const other = group.prepare({ zookeeperConnect: otherTap.connectString });
  const isController = step.who === 'the migration controller';
  for (const member of isController ? [victim, other] : [other, victim]) await member.start();
  await group.settle();
  const strike: Scene['strike'] = (fault) =>
    setOut(group, isController ? tap : otherTap, step, () => inPhase(step.phase, victim, fault));
  return { victim, other, tap, strike };
}

describe('a group gets to its goal', () => {
  onEachRelease(
    () => {
      it.concurrent.each(CASES)(
        'without $who that is silent from $phase ($way), and comes back',
        async (step) => {
          await using group = await newGroup({ store: step.store });
          const { victim, other, tap, strike } = await sceneOf(group, step);
          await strike(() => {
            // On a busy machine, its short session may have expired before.
            group.excuse(lostSessions(victim));
            tap.proxy.blackHole();
            routes.blackHole(group.name);
          });
          await group.untilPhase(goalOf(step), other);
          await group.settle(other);
          group.excuse(uncommitted(victim.messages, committedBy(victim)));

          tap.proxy.heal();
          routes.heal(group.name);
          await group.untilPhase(goalOf(step));
          await group.settle();
          expect(await group.end()).toEqual(FLAWLESS);
        },
      );

      it.concurrent.each(CASES)('with $who whose connections flap from $phase ($way)', async (step) => {
        await using group = await newGroup({ store: step.store });
        const { victim, tap, strike } = await sceneOf(group, step);
        await strike(async () => {
          for (let flap = 0; flap < FLAPS; flap += 1) {
            tap.proxy.cut();
            routes.cut(group.name);
            await delay(FLAP_MS);
          }
        });
        await group.untilPhase(goalOf(step));
        await group.settle();
        group.excuse(lostSessions(victim));
        expect(await group.end()).toEqual(FLAWLESS);
      });

      it.concurrent.each(stepsIn('preparing', 'switching', 'restoring'))(
        'with a migration controller that loses the response to a lock in $phase',
        async (step) => {
          await using group = await newGroup({ store: step.store, partitions: 1 });
          const tap = await tapFor(group);
          await group.settle(await group.join({ zookeeperConnect: tap.connectString }));
          const hold = await reach(step, group, tap);
          await group.until('no owner', async () => (await ownersOf(zookeeper, group.name)).size === 0);
          const response = tap.hold(({ op, data }) => op === 'create' && data === 'coordinator');
          hold.release();
          await response.held;
          tap.proxy.cut();
          response.release();
          await group.untilPhase(goalOf(step));
          await group.settle();
          expect(await group.end()).toEqual(FLAWLESS);
        },
      );
    },
    { brokerProperties: routes.advertise },
  );
});
