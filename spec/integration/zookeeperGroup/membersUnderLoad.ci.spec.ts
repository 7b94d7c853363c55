import { isFull } from '../../support/isFull';
import { compareDeliveries } from '../../support/checker/deliveries';
import { committedBy, lostSessions, uncommitted } from '../../support/checker/excuses';
import { cluster, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { FLAWLESS, NO_AUTO_COMMIT, TestGroup } from '../../support/group/TestGroup';
import { LocalMember } from '../../support/members/LocalMember';
import { NodeMember } from '../../support/members/NodeMember';
import { precompile } from '../../support/precompile';
import type { ProducedAt } from '../../support/produce/SteadyLoad';
import { complete, local, owned, produceTo } from '../support/groups';

/** For processes whose sessions must not expire, even on a busy machine. */
const LONG_SESSION = { 'zookeeper.session.timeout.ms': 30_000 };

precompile('lib');

describe.each([...(isFull() ? [{ kafka: '0.8.2.2', brokers: 3 }] : []), { kafka: '3.9.1', brokers: 2 }])(
  'a group on Kafka $kafka with $brokers brokers',
  ({ kafka, brokers }) => {
    useCluster({ kafka, brokers });

    it('loses and repeats no messages while members join and shut down cleanly', async () => {
      await using group = await TestGroup.on(cluster, {
        partitions: 12,
        load: true,
        properties: LONG_SESSION,
      });
      const join = (): Promise<NodeMember> => group.joinProcess({ properties: NO_AUTO_COMMIT });
      const [first, second] = [await join(), await join()];
      await group.settle();
      const third = await join();
      await group.settle();
      await group.leave(second);
      await group.settle();
      const fourth = await join();
      await group.settle();
      await group.leave(first);
      await group.leave(third);
      await group.settle();

      expect(await group.end()).toEqual(FLAWLESS);
      await group.untilStored();
      expectPartitionsMoved(group, [first, second, third, fourth]);
      expect(first.rebalances).toBeGreaterThanOrEqual(3);
    });

    it('loses no messages when members are killed, and repeats only those that they had not committed', async () => {
      const properties = { ...LONG_SESSION, 'auto.commit.interval.ms': 300 };
      await using group = await TestGroup.on(cluster, { partitions: 12, load: true, properties });
      const shortLived = { properties: { 'zookeeper.session.timeout.ms': 2000 } };
      const kill = async (victim: NodeMember): Promise<void> => {
        await group.until('a commit', () => victim.eventsOf('offsets:committed').length > 0);
        await group.kill(victim);
        await group.settle();
      };
      const [first, second] = [await group.joinProcess(shortLived), await group.joinProcess(shortLived)];
      await group.settle();
      await kill(second);
      const later = [await group.joinProcess(), await group.joinProcess()];
      await group.settle();
      await kill(first);

      // On a busy machine, such a short session can also expire by itself.
      for (const member of [first, second]) group.excuse(lostSessions(member));
      expect(later.flatMap((member) => member.eventsOf('session:lost'))).toEqual([]);
      expect(await group.end()).toEqual(FLAWLESS);
      expectPartitionsMoved(group, [first, second, ...later]);
    });

    it('keeps surplus members idle, and gives them partitions when an owner leaves', async () => {
      const topics = ['wide-a', 'wide-b'];
      for (const topic of topics) await cluster.createTopic(topic, { partitions: 6 });
      const members: LocalMember[] = [];
      try {
        for (let n = 0; n < 8; n += 1) {
          members.push(await LocalMember.start(local('wide', { 'wide-a': 1, 'wide-b': 1 })));
        }
        for (const topic of topics) await owned('wide', topic, 6, members);
        const idle = members.filter((one) => one.owned.length === 0);
        expect(idle).toHaveLength(2);
        await expect(zookeeper.children('/consumers/wide/ids')).resolves.toHaveLength(8);

        const produced: ProducedAt[] = [];
        for (const topic of topics) produced.push(...(await produceTo(topic, [0, 1, 2, 3, 4, 5], 'before')));
        await complete(produced, members);

        const leaver = members.find((one) => one.owned.length > 0);
        await leaver?.stop();
        const rest = members.filter((one) => one !== leaver);
        for (const topic of topics) await owned('wide', topic, 6, rest);
        expect(rest.filter((one) => one.owned.length === 0)).toHaveLength(1);
        for (const topic of topics) produced.push(...(await produceTo(topic, [0, 1, 2, 3, 4, 5], 'after')));
        await complete(produced, members);
        expect(compareDeliveries(produced, members)).toMatchObject({ missing: [], repeated: [] });
        expect(idle.some(({ messages }) => messages.length > 0)).toBe(true);
      } finally {
        await Promise.all(members.map((one) => one.stop()));
      }
    });

    it('keeps delivering messages while another member joins and leaves 20 times', async () => {
      await cluster.createTopic('restless', { partitions: 4 });
      await using stayer = await LocalMember.start(local('restless', { restless: 1 }));
      const everyone: LocalMember[] = [stayer];
      const produced: ProducedAt[] = [];
      for (let round = 0; round < 20; round += 1) {
        const guest = await LocalMember.start(local('restless', { restless: 1 }));
        everyone.push(guest);
        try {
          await owned('restless', 'restless', 4, [stayer, guest]);
          const guestHad = guest.messages.length;
          const stayerHad = stayer.messages.length;
          produced.push(...(await produceTo('restless', [0, 1, 2, 3], `joined ${round}`)));
          await complete(produced, everyone);
          expect(guest.messages.length - guestHad).toBe(2);
          expect(stayer.messages.length - stayerHad).toBe(2);
        } finally {
          await guest.stop();
        }
        // Produce immediately, while the remaining member is still rebalancing.
        produced.push(...(await produceTo('restless', [0, 1, 2, 3], `left ${round}`)));
        await complete(produced, everyone);
      }
      await stayer.stop();
      expect(produced).toHaveLength(160);
      expect(compareDeliveries(produced, everyone)).toMatchObject({ missing: [], repeated: [] });
      expect(everyone.flatMap(({ errors }) => errors)).toEqual([]);
    });

    it('reads added partitions, and a topic that is created after the subscription', async () => {
      await cluster.createTopic('growing', { partitions: 2 });
      await using one = await LocalMember.start(local('growing', { growing: 2, 'not-yet': 1 }));
      expect(one.owned).toEqual(['growing/0', 'growing/1']);
      const produced = await produceTo('growing', [0, 1], 'before');
      await cluster.addPartitions('growing', 5);
      produced.push(...(await produceTo('growing', [0, 1, 2, 3, 4], 'added')));
      await cluster.createTopic('not-yet', { partitions: 3 });
      produced.push(...(await produceTo('not-yet', [0, 1, 2], 'created')));
      await complete(produced, [one]);
      expect(one.owned).toHaveLength(8);
      await one.stop();
      expect(compareDeliveries(produced, [one])).toMatchObject({ missing: [], repeated: [] });
      expect(one.errors).toEqual([]);
    });

    it('divides each topic only among the members that subscribe to it', async () => {
      await cluster.createTopic('topic-a', { partitions: 2 });
      await cluster.createTopic('topic-b', { partitions: 3 });
      await using onlyA = await LocalMember.start(local('split', { 'topic-a': 1 }));
      await using onlyB = await LocalMember.start(local('split', { 'topic-b': 1 }));
      await using both = await LocalMember.start(local('split', { 'topic-a': 1, 'topic-b': 1 }));
      await owned('split', 'topic-a', 2, [onlyA, both]);
      await owned('split', 'topic-b', 3, [onlyB, both]);
      await both.stop();
      await owned('split', 'topic-a', 2, [onlyA]);
      await owned('split', 'topic-b', 3, [onlyB]);
      const ofA = await produceTo('topic-a', [0, 1], 'a');
      const ofB = await produceTo('topic-b', [0, 1, 2], 'b');
      await complete(ofA, [onlyA]);
      await complete(ofB, [onlyB]);
      expect(onlyA.messages).toHaveLength(2);
      expect(onlyB.messages).toHaveLength(3);
    });

    it('does not affect other groups: two groups in one process each get all messages', async () => {
      await cluster.createTopic('shared', { partitions: 3 });
      await using ofOne = await LocalMember.start(local('reader-1', { shared: 1 }));
      await using ofTwo = await LocalMember.start(local('reader-2', { shared: 3 }));
      const produced = await produceTo('shared', [0, 1, 2, 0, 1, 2], 'for all');
      await complete(produced, [ofOne]);
      await complete(produced, [ofTwo]);
      await ofOne.stop();
      produced.push(...(await produceTo('shared', [0, 1, 2], 'for one')));
      await complete(produced, [ofTwo]);
      await ofTwo.stop();
      expect(ofOne.messages).toHaveLength(6);
      expect(ofTwo.messages).toHaveLength(9);
    });

    it('lets a member return after a pause longer than its session timeout without disturbing the others', async () => {
      const properties = { 'auto.commit.interval.ms': 200 };
      await using group = await TestGroup.on(cluster, { load: true, properties });
      const [first, second] = [
        await group.joinProcess({ properties: LONG_SESSION }),
        await group.joinProcess(),
      ];
      await group.settle();
      await second.pauseAt('in the loop body');
      await group.settle(first);
      // It must not deliver messages afterwards that it had fetched before.
      group.excuse(uncommitted([...second.messages], committedBy(second)));
      second.resume();
      await group.settle();

      expect(await group.end()).toEqual(FLAWLESS);
      expect(second.eventsOf('partitions:lost')).toHaveLength(1);
    });
  },
);

function expectPartitionsMoved(group: TestGroup, members: readonly NodeMember[]): void {
  expect(group.produced.length).toBeGreaterThan(100);
  expect(compareDeliveries([], members).takenOver.size).toBe(group.partitions.length);
  for (const { messages, rebalances } of members) {
    expect(messages.length).toBeGreaterThan(0);
    expect(rebalances).toBeGreaterThan(0);
  }
}
