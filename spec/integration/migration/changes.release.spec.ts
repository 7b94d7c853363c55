import { zookeeper } from '../../support/cluster/useCluster';
import { FLAWLESS } from '../../support/group/TestGroup';
import { offsetsIn } from '../../support/members/readOn';
import { ownersOf } from '../../support/ownership';
import {
  goalOf,
  inPhase,
  newGroup,
  onEachRelease,
  reach,
  setOut,
  SHARED_STEPS,
  STEPS,
  stepsIn,
  tapFor,
  type Group,
  type Step,
} from '../support/migration';

/** The coordinator does not tell its members about new topics and partitions. */
const WATCHFUL = { 'metadata.max.age.ms': 1_000 };
const SOME_STEPS = stepsIn('preparing', 'joining', 'switching', 'returning');

async function arrive(group: Group, step: Step): Promise<void> {
  await group.untilPhase(goalOf(step));
  await group.settle();
}

onEachRelease(() => {
  describe('new partitions', () => {
    it.concurrent.each(STEPS)(
      'and topics that come in $phase ($way) are read once, and locked',
      async (step) => {
        const prefix = `growing${STEPS.indexOf(step)}`;
        await using group = await newGroup({
          store: step.store,
          topics: { [`${prefix}-a`]: 2 },
          properties: WATCHFUL,
        });
        const tap = await tapFor(group);
        const filter = { whitelist: `${prefix}-.*` };
        await group.join({ filter, zookeeperConnect: tap.connectString });
        await group.join({ filter });
        await group.settle();
        const hold = await reach(step, group, tap);
        await group.addPartitions(3);
        await group.createTopics({ [`${prefix}-b`]: 1 });
        hold.release();
        await arrive(group, step);

        if (step.way !== 'switch') await group.switch();
        await group.settle();
        await group.until('a lock for each partition', async () => {
          const owners = [...(await ownersOf(zookeeper, group.name)).values()];
          return owners.filter((owner) => owner === 'coordinator').length === 4;
        });
        expect(await group.end()).toEqual(FLAWLESS);
      },
    );

    it.concurrent.each(SOME_STEPS)(
      'that come in $phase are read from their start with largest',
      async (step) => {
        const properties = { ...WATCHFUL, 'auto.offset.reset': 'largest' } as const;
        await using group = await newGroup({ store: step.store, partitions: 2, startAt: 0, properties });
        const tap = await tapFor(group);
        await group.join({ zookeeperConnect: tap.connectString });
        await group.settle();
        await group.countFromNow();
        const hold = await reach(step, group, tap);
        await group.addPartitions(3);
        hold.release();
        await arrive(group, step);
        expect(await group.end()).toEqual(FLAWLESS);
      },
    );
  });

  describe('the application', () => {
    it.concurrent.each(SOME_STEPS)('can add and remove streams in $phase', async (step) => {
      const [kept = '', added = '', removed = ''] = ['kept', 'added', 'removed'].map(
        (one) => `${one}-${step.phase}`,
      );
      await using group = await newGroup({
        store: step.store,
        topics: { [kept]: 2, [added]: 2, [removed]: 2 },
      });
      const tap = await tapFor(group);
      const adding = await group.join({ zookeeperConnect: tap.connectString });
      const removing = await group.join({ topics: { [kept]: 1, [removed]: 1 } });
      await group.settle();
      const hold = await reach(step, group, tap);
      const changes = Promise.all([
        adding.connector.addMessageStreams({ [added]: 1 }),
        removing.connector.removeMessageStreams([removed]),
      ]);
      hold.release();
      const [streams] = await changes;
      adding.consume(streams.get(added));
      expect(removing.owned.filter((at) => at.startsWith(removed))).toEqual([]);
      group.add(adding, { topics: { [kept]: 1, [added]: 1 } });
      group.add(removing, { topics: { [kept]: 1 } });
      await arrive(group, step);

      await group.join({ topics: { [removed]: 1 } });
      await group.settle();
      expect(await group.end()).toEqual(FLAWLESS);
    });

    it.concurrent.each(SOME_STEPS)('can pause and seek in $phase', async (step) => {
      await using group = await newGroup({ store: step.store, partitions: 1 });
      const tap = await tapFor(group);
      const member = await group.join({ zookeeperConnect: tap.connectString });
      const { topic } = group;
      const { connector, messages } = member;
      await group.settle();
      const hold = await reach(step, group, tap);
      await group.untilOwned(member, step.phase === 'joining' ? [0] : []);
      connector.pause([{ topic }]);
      const before = messages.length;
      const sought = connector.seek({ topic, partition: 0, nextOffset: 1 });
      hold.release();
      await sought;
      await group.untilPhase(goalOf(step));
      await group.untilOwned(member, [0]);
      expect(messages).toHaveLength(before);

      connector.resume([{ topic }]);
      await group.settle();
      expect(offsetsIn(messages.slice(before), 0)[0]).toBe(1);
      group.excuse(({ offset }) => Number(offset >= 1));
      expect(await group.end()).toEqual(FLAWLESS);
    });

    it.concurrent.each([
      ...STEPS.map((step) => ({ ...step, who: 'the migration controller' })),
      ...SHARED_STEPS.map((step) => ({ ...step, who: 'another member' })),
    ])('can shut down $who in $phase ($way)', async (step) => {
      await using group = await newGroup({ store: step.store, partitions: 2 });
      const tap = await tapFor(group);
      const [controller, other] = [
        await group.join({ zookeeperConnect: tap.connectString }),
        await group.join(),
      ];
      const leaving = step.who === 'the migration controller' ? controller : other;
      await group.settle();
      await setOut(group, tap, step, () => inPhase(step.phase, leaving, () => group.leave(leaving)));
      await arrive(group, step);
      expect(await group.end()).toEqual(FLAWLESS);
    });

    it.concurrent.each(SOME_STEPS)('can start a member in $phase', async (step) => {
      await using group = await newGroup({ store: step.store, partitions: 2 });
      const tap = await tapFor(group);
      await group.settle(await group.join({ zookeeperConnect: tap.connectString }));
      const hold = await reach(step, group, tap);
      const late = group.prepare();
      await Promise.all([inPhase(step.phase, late, () => hold.release()), late.start()]);
      await arrive(group, step);
      expect(await group.end()).toEqual(FLAWLESS);
    });
  });
});
