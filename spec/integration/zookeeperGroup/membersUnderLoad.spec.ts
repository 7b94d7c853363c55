import { performance } from 'node:perf_hooks';

import { cluster, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { compareDeliveries } from '../../support/deliveries';
import { LocalMember } from '../../support/members/LocalMember';
import { NodeMember } from '../../support/members/NodeMember';
import { ownersOf } from '../../support/ownership';
import { SteadyLoad, type ProducedAt } from '../../support/produce/SteadyLoad';
import { report } from '../../support/report';
import { waitFor } from '../../support/waitFor';
import { complete, LIMIT_MS, local, member, owned, produceTo, progress, storedOf } from '../support/groups';

describe.each([
  { kafka: '0.8.2.2', brokers: 3 },
  { kafka: '3.9.1', brokers: 2 },
])('a group on Kafka $kafka with $brokers brokers', ({ kafka, brokers }) => {
  useCluster({ kafka, brokers });

  it('loses and repeats no messages while members join and shut down cleanly', async () => {
    await cluster.createTopic('orderly', { partitions: 12 });
    const options = member('orderly', { orderly: 1 });
    await using load = new SteadyLoad(cluster, 'orderly', 12);
    await using first = await NodeMember.start(options);
    await using second = await NodeMember.start(options);
    await owned('orderly', 'orderly', 12, [first, second]);
    await progress(12, [first, second]);
    await using third = await NodeMember.start(options);
    await owned('orderly', 'orderly', 12, [first, second, third]);
    await progress(12, [first, second, third]);
    await second.stop();
    await owned('orderly', 'orderly', 12, [first, third]);
    await progress(12, [first, third]);
    await using fourth = await NodeMember.start(options);
    await owned('orderly', 'orderly', 12, [first, third, fourth]);
    await progress(12, [first, third, fourth]);
    await first.stop();
    await third.stop();
    await owned('orderly', 'orderly', 12, [fourth]);
    await progress(12, [fourth]);

    const produced = await load.stop();
    const members = [first, second, third, fourth];
    await complete(produced, members);
    await fourth.stop();
    const { missing, repeated, takenOver } = compareDeliveries(produced, members);
    expect(missing).toEqual([]);
    expect(repeated).toEqual([]);
    expect(members.flatMap(({ errors }) => errors)).toEqual([]);

    // Partitions really moved under load.
    expect(produced.length).toBeGreaterThan(100);
    expect(members.reduce((sum, { messages }) => sum + messages.length, 0)).toBe(produced.length);
    for (const { messages, rebalances } of members) {
      expect(messages.length).toBeGreaterThan(0);
      expect(rebalances).toBeGreaterThan(0);
    }
    expect(first.rebalances).toBeGreaterThanOrEqual(3);
    expect(takenOver.size).toBe(12);

    // All offsets are committed, and the members leave no nodes.
    const ends = new Map<number, number>();
    for (const { partition, offset } of produced) {
      ends.set(partition, Math.max(ends.get(partition) ?? 0, offset + 1));
    }
    const stored = await storedOf(zookeeper, 'orderly', 'orderly');
    expect([...stored].sort(([a], [b]) => a - b)).toEqual([...ends].sort(([a], [b]) => a - b));
    await expect(zookeeper.children('/consumers/orderly/ids')).resolves.toEqual([]);
    await expect(ownersOf(zookeeper, 'orderly', ['orderly'])).resolves.toEqual(new Map());
  });

  it('loses no messages when members are killed, and repeats only those that they had not committed', async () => {
    await cluster.createTopic('violent', { partitions: 12 });
    const options = {
      ...member('violent', { violent: 1 }),
      properties: { 'zookeeper.session.timeout.ms': 2000, 'auto.commit.interval.ms': 300 },
    };
    await using load = new SteadyLoad(cluster, 'violent', 12);
    /** The killed members, with the offsets that were committed when their partitions were taken over. */
    const killed = new Map<string, { owned: ReadonlySet<string>; stored: Map<number, number> }>();

    /** Kills the member and waits until its session has expired. */
    const kill = async (victim: NodeMember): Promise<void> => {
      await waitFor(() => victim.eventsOf('offsets:committed').length > 0, {
        timeoutMs: LIMIT_MS,
        description: 'a commit by the member to be killed',
        details: () => victim.log,
      });
      await victim.kill();
      const ownedThen = new Set(victim.owned.keys());
      expect(ownedThen.size).toBeGreaterThan(0);
      // Until its session expires, its owner nodes keep other members from committing for its partitions.
      let stored = new Map<number, number>();
      await waitFor(
        async () => {
          const now = await storedOf(zookeeper, 'violent', 'violent');
          if (!(await zookeeper.exists(`/consumers/violent/ids/${victim.consumerId}`))) return true;
          stored = now;
          return false;
        },
        { timeoutMs: LIMIT_MS, description: 'the session expiry of the killed member' },
      );
      expect(stored.size).toBeGreaterThan(0);
      killed.set(victim.consumerId, { owned: ownedThen, stored });
    };

    await using first = await NodeMember.start(options);
    await using second = await NodeMember.start(options);
    await owned('violent', 'violent', 12, [first, second]);
    await progress(12, [first, second]);
    await kill(second);
    await owned('violent', 'violent', 12, [first]);
    await using third = await NodeMember.start(options);
    await using fourth = await NodeMember.start(options);
    await owned('violent', 'violent', 12, [first, third, fourth]);
    await progress(12, [first, third, fourth]);
    await kill(first);
    await owned('violent', 'violent', 12, [third, fourth]);
    await progress(12, [third, fourth]);

    const produced = await load.stop();
    const members = [first, second, third, fourth];
    await complete(produced, members);
    await third.stop();
    await fourth.stop();
    const { missing, repeated, takenOver } = compareDeliveries(produced, members);
    expect(missing).toEqual([]);
    expect(takenOver.size).toBe(12);
    expect(produced.length).toBeGreaterThan(100);
    for (const { messages, rebalances } of members) {
      expect(messages.length).toBeGreaterThan(0);
      expect(rebalances).toBeGreaterThan(0);
    }

    const unexplained = repeated.filter(({ topic, partition, offset, by }) => {
      // All members that received it, except the last, must have been killed before they committed it.
      const excused = by.slice().filter((id) => {
        const one = killed.get(id);
        if (one?.owned.has(`${topic}/${partition}`) !== true) return false;
        return offset >= (one.stored.get(partition) ?? 0);
      });
      return excused.length < by.length - 1 || new Set(by).size < by.length;
    });
    expect(unexplained).toEqual([]);
    report(`${repeated.length} of ${produced.length} messages were repeated after two kills`);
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
    await cluster.createTopic('suspended', { partitions: 4 });
    const options = {
      ...member('suspended', { suspended: 1 }),
      properties: { 'zookeeper.session.timeout.ms': 4000, 'auto.commit.interval.ms': 200 },
    };
    await using load = new SteadyLoad(cluster, 'suspended', 4);
    await using first = await NodeMember.start(options);
    await using second = await NodeMember.start(options);
    await owned('suspended', 'suspended', 4, [first, second]);
    await progress(4, [first, second]);
    second.pause();
    await owned('suspended', 'suspended', 4, [first]);
    await progress(4, [first]);
    const resumedMs = performance.now();
    second.resume();
    await owned('suspended', 'suspended', 4, [first, second]);
    await progress(4, [first, second]);
    const produced = await load.stop();
    await complete(produced, [first, second]);
    expect(second.eventsOf('partitions:lost')).toHaveLength(1);
    await first.stop();
    await second.stop();
    const { missing, repeated } = compareDeliveries(produced, [first, second]);
    expect(missing).toEqual([]);
    // Only messages delivered before the pause and not yet committed are repeated. Afterwards, the member must not
    // deliver messages that it had fetched before.
    for (const { by } of repeated)
      expect([...by].sort()).toEqual([first, second].map((one) => one.consumerId).sort());
    const repeatedAt = new Set(repeated.map(({ partition, offset }) => `${partition}@${offset}`));
    const late = second.messages.filter(
      ({ partition, offset, readMs }) => readMs >= resumedMs && repeatedAt.has(`${partition}@${offset}`),
    );
    expect(late).toEqual([]);
    report(`${repeated.length} of ${produced.length} messages were repeated after the pause`);
  });
});
