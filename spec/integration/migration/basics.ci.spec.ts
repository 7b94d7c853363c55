import { zookeeper } from '../../support/cluster/useCluster';
import { phasesOf } from '../../support/group/MigratingGroup';
import { FLAWLESS } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { ownersOf } from '../../support/ownership';
import {
  endsOf,
  inKafka,
  inZookeeper,
  newGroup,
  onEachRelease,
  reach,
  tapFor,
  type Group,
} from '../support/migration';

const SMALL = { partitions: 3 };
const COOPERATIVE = { 'rebalance.protocol': 'cooperative' } as const;
const MANUAL = { 'auto.commit.enable': false };

/** Calls `check` after each step, when all members read again. */
async function thereAndBack(group: Group, check?: () => unknown): Promise<void> {
  await group.settle();
  for (const step of ['switch', 'back'] as const) {
    await group[step]();
    await group.settle();
    await check?.();
  }
}

/** A member that commits after each message. A commit that fails ends its loop with an error. */
async function joinCommitting(group: Group): Promise<LocalMember> {
  const member: LocalMember = group.prepare({
    properties: MANUAL,
    handle: () => member.connector.commitOffsets(),
  });
  return member.start();
}

describe('a running group', () => {
  onEachRelease(() => {
    it.each([
      ['zookeeper', []],
      ['kafka', ['preparing', 'unlocking']],
      ['both', ['preparing', 'unlocking']],
    ] as const)('with offsets in %s switches, goes back, switches and finishes', async (store, first) => {
      await using group = await newGroup({ ...SMALL, store });
      const members = [await group.join(), await group.join({ properties: COOPERATIVE })] as const;
      // On a busy machine, the start may be slow enough for a warning.
      for (const { logged } of members) logged.warnings.length = 0;
      const expectPhase = (migrationPhase: string): void => {
        for (const { connector } of members) {
          expect(connector.state).toBe('running');
          expect(connector.health()).toEqual({ ok: true, problems: [], migrationPhase });
          expect(connector.groupMetadata()?.groupId).toBe(
            migrationPhase === 'zookeeper' ? undefined : group.name,
          );
        }
      };
      await thereAndBack(group, () => expectPhase(group.membership));
      await group.switch();
      await group.settle();
      expect([...(await ownersOf(zookeeper, group.name)).values()]).toEqual(Array(3).fill('coordinator'));
      await group.finish();
      await group.settle();
      expectPhase('finished');

      expect(await group.end()).toEqual(FLAWLESS);
      expect(await inKafka(group)).toEqual(await endsOf(group));
      expect(await zookeeper.exists(group.paths.root)).toBe(false);
      // Only the migration controller sees each phase, however short it is.
      const there = ['zookeeper', ...first, 'joining', 'switching', 'coordinator'];
      const restoring = store !== 'zookeeper' && group.cluster.kafka === '3.9.1' ? ['restoring'] : [];
      expect(phasesOf(members[0])).toEqual([
        ...there,
        'returning',
        ...restoring,
        'unlocking',
        ...there,
        'finished',
      ]);
      for (const member of members) {
        expect(member.eventsOf('migration:changed').filter(({ calledOff }) => calledOff !== null)).toEqual(
          [],
        );
        expect([...member.eventsOf('session:lost'), ...member.eventsOf('partitions:lost')]).toEqual([]);
        expect(member.logged).toEqual({ warnings: [], errors: [] });
      }
    });

    it.each(['zookeeper', 'kafka'] as const)(
      'with offsets in %s accepts a commit after each message',
      async (store) => {
        // The members must keep up, also if each commit is slow.
        await using group = await newGroup({ partitions: 2, store, load: { pauseMs: 500 } });
        await joinCommitting(group);
        await joinCommitting(group);
        await thereAndBack(group);
        expect(await group.end()).toEqual(FLAWLESS);
        expect(await (store === 'kafka' ? inKafka : inZookeeper)(group)).toEqual(await endsOf(group));
      },
    );

    it.each(['eager', 'cooperative'] as const)(
      'tells the listener of a member (%s), which can commit, before each partition stops and starts',
      async (protocol) => {
        await using group = await newGroup(SMALL);
        const member = group.prepare({ properties: { ...MANUAL, 'rebalance.protocol': protocol } });
        const calls: string[] = [];
        member.connector.setConsumerRebalanceListener({
          beforeReleasingPartitions: async (owned) => {
            if (owned.size === 0) return;
            await member.connector.commitOffsets();
            calls.push(`release ${[...(owned.get(group.topic) ?? [])].sort().join()}`);
          },
          beforeStartingFetchers: (_, all) =>
            void calls.push(`start ${[...(all.get(group.topic)?.keys() ?? [])].sort().join()}`),
        });
        await member.start();
        await thereAndBack(group);
        expect(calls).toEqual(
          ['start', 'release', 'start', 'release', 'start'].map((call) => `${call} 0,1,2`),
        );
        expect(await group.flaws()).toEqual(FLAWLESS);
      },
    );

    it('is not disturbed by a new migration controller that has last seen an earlier phase', async () => {
      await using group = await newGroup(SMALL);
      const [firstTap, secondTap] = [await tapFor(group), await tapFor(group)];
      const controller = await group.join({ zookeeperConnect: firstTap.connectString });
      await group.settle();
      const step = await reach({ way: 'back', phase: 'returning', store: 'zookeeper' }, group, firstTap);
      const state = secondTap.hold(({ op, path }) => op === 'getData' && path === group.paths.migration);
      const joining = group.join({ zookeeperConnect: secondTap.connectString });
      await state.held;
      step.release();
      await group.untilPhase('zookeeper', controller);
      await group.settle(controller);
      await group.leave(controller);

      state.release();
      await group.settle(await joining);
      expect(await group.end()).toEqual(FLAWLESS);
    });

    it('stores nothing but what the application commits, without auto.commit.enable', async () => {
      await using group = await newGroup({ ...SMALL, properties: MANUAL });
      const member = await group.join();
      await group.settle();
      const { topic, partitions } = group;
      await member.connector.commitOffsets(
        partitions.map((partition) => ({ topic, partition, nextOffset: 2 })),
      );
      await thereAndBack(group, async () => expect(await inKafka(group)).toEqual([2, 2, 2]));
      expect(await inZookeeper(group)).toEqual([2, 2, 2]);
      group.excuse(({ offset }) => (offset >= 2 ? 2 : 0));
      expect(await group.flaws()).toEqual(FLAWLESS);
    });
  });
});

describe('while the brokers delay the first rebalance', () => {
  onEachRelease(
    () => {
      it('a group with offsets in Kafka goes on reading and committing', async () => {
        await using group = await newGroup({ ...SMALL, store: 'kafka' });
        const member = await joinCommitting(group);
        await group.settle();
        await group.admin.switchToCoordinator(group.name);
        await group.untilPhase('joining');
        await group.until('a member at the coordinator', async () => {
          const { waitingFor } = await group.admin.migrationStatus(group.name);
          return waitingFor?.includes('the rebalance at the coordinator');
        });
        await group.settle();
        expect(member.connector.health()).toEqual({ ok: true, problems: [], migrationPhase: 'joining' });
        expect(await group.end()).toEqual(FLAWLESS);
        expect(await inZookeeper(group)).toEqual(await endsOf(group));
      });
    },
    { brokerProperties: { 'group.initial.rebalance.delay.ms': '300000' } },
  );
});
