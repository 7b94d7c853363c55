import { setTimeout as delay } from 'node:timers/promises';

import { Kafka, logLevel } from 'kafkajs';

import { disorderOf, partitionOf } from '../../support/checker/deliveries';
import { committedBy } from '../../support/checker/excuses';
import { cluster, useCluster } from '../../support/cluster/useCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { claimsOf, sharesOf, syncedGeneration } from '../support/classicProtocol';
import { commitWhileJoining } from '../support/commitWhileJoining';
import {
  BOTH_STRATEGIES,
  COOPERATIVE,
  cooperativeGroup,
  strategies,
  tappedKafka,
} from '../support/coordinatorOptions';
import { gate } from '../support/gate';
import { joinTwo, untilDelivered } from '../support/groupSteps';
import { holdRebalance } from '../support/holdRebalance';
import { goneFrom, lostIn, namesOf, without } from '../support/partitionLists';

const RANGE = strategies('range');

useCluster(tappedKafka('3.9.1'));

const changesOf = (member: LocalMember) =>
  member
    .eventsOf('rebalance:finished')
    .filter(({ added, removed }) => added.length + removed.length > 0)
    .map(({ added, removed, kept }) => ({
      added: namesOf(added),
      removed: namesOf(removed),
      kept: namesOf(kept),
    }));

describe('partitions that stay with a cooperative member', () => {
  it('are delivered, committed and sought while its join waits', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup());
    const member = await group.join();
    using rebalance = await holdRebalance(group, member);
    const generation = syncedGeneration(group);

    await untilDelivered(group, member, member.owned);
    await member.connector.commitOffsets();
    expect([...committedBy(member).values()].filter((offset) => offset > 0)).toHaveLength(4);
    await member.connector.seek({ topic: group.topic, partition: 0, nextOffset: 'earliest' });
    await group.until('the first message again', () => {
      return member.messages.filter(({ partition, offset }) => partition === 0 && offset === 0).length === 2;
    });
    expect([member.connector.state, syncedGeneration(group)]).toEqual(['running', generation]);

    rebalance.release();
    await group.until('the next generation', () => syncedGeneration(group) > generation);
    await group.settle(member);
    expect(disorderOf(member.messages)).toEqual([expect.stringMatching(/\/0: 0 after/)]);
  });

  it('keep their streams, pauses, fetched chunks and connection', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup({ partitions: 8 }));
    const tap = cluster.taps.of(1);
    const { topic } = group;
    const member = await group.join({ topics: { [topic]: 3 } });
    await group.settle(member);
    const threads = member.threads;
    member.stream(topic, 0).pause();
    await group.until('queued chunks', () => member.connector.metrics()['fetch-queue-size'] >= 2);
    member.connector.pause([3, 7].map((partition) => ({ topic, partition })));

    const other = await group.join();
    const kept = member.owned;
    expect(kept).toHaveLength(4);
    expect(member.threads).toEqual(new Map([...threads].filter(([at]) => kept.includes(at))));
    await group.leave(other);
    await group.untilOwned(member, group.partitions);
    expect(kept.map((at) => member.threads.get(at))).toEqual(kept.map((at) => threads.get(at)));
    const paused = member.connector.ownedPartitions().filter(({ paused }) => paused);
    expect(namesOf(paused)).toEqual([`${topic}/3`, `${topic}/7`]);

    member.connector.resume([{ topic }, ...paused]);
    member.stream(topic, 0).resume();
    expect(await group.flaws()).toEqual(FLAWLESS);
    expect(tap.fetchersOf(member.consumerId, 'all')).toHaveLength(1);
    // A chunk that was discarded would be fetched again.
    const fetched = tap
      .requests('Fetch', member.consumerId)
      .flatMap(({ topics }) => topics.flatMap(({ partitions }) => partitions));
    for (const at of kept) {
      const offsets = fetched
        .filter(({ partition }) => at === `${topic}/${partition}`)
        .map(({ fetchOffset }) => fetchOffset);
      expect(offsets).toEqual(offsets.toSorted((a, b) => a - b));
    }
  });

  it('go on while the last commit of the others is slow, and those deliver nothing after it', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup());
    const tap = cluster.taps.of(1);
    const member = await group.join({ handle: () => delay(2) });
    await group.settle(member);
    member.stream().pause();
    await group.until('fetched messages of each partition', () =>
      member.connector.ownedPartitions().every(({ nextOffset, highWatermark }) => nextOffset < highWatermark),
    );
    member.stream().resume();
    const commit = tap.hold('OffsetCommit', member.consumerId);
    const joining = group.join();
    await commit.arrived;

    const kept = sharesOf(group, member, member).at(-1) ?? [];
    const [from, joins] = [member.messages.length, claimsOf(group, member).length];
    expect(kept).toHaveLength(2);
    for (let round = 0; round < 3; round += 1) await untilDelivered(group, member, kept);
    expect(claimsOf(group, member)).toHaveLength(joins);
    commit.release();
    await group.settle(member, await joining);
    expect(without(member.messages.slice(from).map(partitionOf), kept)).toEqual([]);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('are committed without an error while another partition of their stream is released', async () => {
    await using group = await TestGroup.on(
      cluster,
      cooperativeGroup({ properties: { 'auto.commit.enable': false } }),
    );
    const tap = cluster.taps.of(1);
    const member = await group.join();
    await group.settle();
    const commit = tap.hold('OffsetCommit', member.consumerId);
    const running = member.stream().commitOffsets();
    await commit.arrived;
    await untilDelivered(group, member, member.owned);
    const waiting = member.stream().commitOffsets();
    const joining = group.join();
    await group.until('the stop', () =>
      member.eventsOf('rebalance:step').some(({ step }) => step === 'stop-fetchers'),
    );
    commit.release();
    await expect(Promise.all([running, waiting, joining])).resolves.toHaveLength(3);
  });

  it('delay no rebalance with a message in progress, and its work is not interrupted', async () => {
    await using group = await TestGroup.on(
      cluster,
      cooperativeGroup({ partitions: 1, properties: { 'rebalance.drain.timeout.ms': 200_000 } }),
    );
    const [slow, shared] = [group.topic, `${group.topic}-b`];
    await group.createTopics({ [shared]: 1 });
    const member = await group.join({ filter: { whitelist: `${slow}(-b)?` }, consume: false });
    using work = gate();
    const signals: AbortSignal[] = [];
    const loop = member.stream().forEachBatch(
      ({ topic }, { signal, draining }) => {
        if (topic !== slow) return undefined;
        signals.push(signal, draining);
        return work.opened;
      },
      { concurrency: 2 },
    );
    await group.until('the slow work', () => signals.length > 0);
    const other = await group.join({ topics: { [shared]: 1 } });
    expect([other.owned, signals.map(({ aborted }) => aborted)]).toEqual([[`${shared}/0`], [false, false]]);
    work.open();
    await Promise.all([member.stop(), loop]);
  });

  it('are committed after each message while five members join, each in two generations', async () => {
    await using group = await TestGroup.on(
      cluster,
      cooperativeGroup({ partitions: 6, load: false, properties: { 'auto.commit.enable': false } }),
    );
    const generations: number[] = [];
    const flaws = await commitWhileJoining(group, () => generations.push(syncedGeneration(group)));
    expect(generations).toEqual([1, 3, 5, 7, 9, 11]);
    expect([flaws, lostIn(group)]).toEqual([FLAWLESS, []]);
  });
});

describe('a cooperative member', () => {
  it('tells its listener, its events and its metrics only what comes and goes', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup());
    const calls: unknown[] = [];
    const named = (byTopic: ReadonlyMap<string, { keys(): Iterable<number> }>): string[] =>
      namesOf(
        [...byTopic].flatMap(([topic, ids]) => [...ids.keys()].map((partition) => ({ topic, partition }))),
      );
    const member = group.prepare();
    member.connector.setConsumerRebalanceListener({
      beforeReleasingPartitions: (going) => void calls.push(['releasing', named(going)]),
      beforeStartingFetchers: (_, coming) => void calls.push(['starting', named(coming)]),
    });
    await member.start();
    const all = member.owned;
    await group.leave(await group.join({ topics: {} }));
    const other = await group.join();
    const [kept, moved] = [member.owned, other.owned];
    await group.leave(other);
    await group.settle(member);

    expect(calls).toEqual([
      ['starting', all],
      ['releasing', moved],
      ['starting', moved],
    ]);
    expect(member.eventsOf('partitions:released').map(({ partitions }) => namesOf(partitions))).toEqual([
      moved,
    ]);
    expect(changesOf(member)).toEqual([
      { added: all, removed: [], kept: [] },
      { added: [], removed: moved, kept },
      { added: moved, removed: [], kept },
    ]);
    expect(changesOf(other)).toEqual([{ added: moved, removed: [], kept: [] }]);
    const metrics = member.connector.metrics();
    expect(metrics).toMatchObject({ 'partitions-added-total': 6, 'partitions-removed-total': 2 });
    expect(metrics['partitions-kept-total']).toBeGreaterThanOrEqual(4);
  });

  it('that gives up its last partition stays in the group, is healthy, and reads again later', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup({ partitions: 1 }));
    const tap = cluster.taps.of(1);
    await group.createTopics({ [`${group.topic}-b`]: 1 });
    const topics = { [group.topic]: 1, [`${group.topic}-b`]: 1 };
    const member = await group.join({ topics });
    await group.settle(member);
    // Balance cannot take a member's last partition, but another leader may.
    const empty = tap.rewrite('SyncGroup', (response, { header }) =>
      header.clientId === member.consumerId ? { ...response, assignment: Buffer.alloc(0) } : undefined,
    );
    const idle = await group.join({ topics: {} });
    await group.until('a join without partitions', () => claimsOf(group, member).at(-1)?.length === 0);
    await group.until('the end of the rebalance', () => changesOf(member).length === 2);
    expect([member.owned, member.connector.state]).toEqual([[], 'running']);
    expect(member.connector.health().problems).toEqual([]);
    expect([...committedBy(member).values()].reduce((sum, offset) => sum + offset)).toBe(
      member.messages.length,
    );

    empty.stop();
    await group.leave(idle);
    await group.settle(member);
    expect(await group.flaws()).toEqual(FLAWLESS);
    expect(member.eventsOf('session:connected')).toHaveLength(1);
  });

  it('that gets no partition starts nevertheless, and takes over when another one leaves', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup({ partitions: 1 }));
    const [first, spare] = await joinTwo(group);
    expect([spare.owned, spare.connector.state, syncedGeneration(group)]).toEqual([[], 'running', 2]);
    await group.leave(first);
    await group.settle(spare);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('that is new reads to the end of the partitions that it gets in the second round', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup());
    await group.join({ consume: false });
    await group.until('a backlog', () => new Set(group.produced.map(partitionOf)).size === 4);
    const backlog = group.produced;
    const newcomer = await group.join({ consume: false });
    const values: string[] = [];
    for await (const { value } of newcomer.stream().messages({ until: 'end' })) values.push(String(value));
    const own = backlog.filter((message) => newcomer.owned.includes(partitionOf(message)));
    expect(newcomer.owned).toHaveLength(2);
    expect(values).toEqual(expect.arrayContaining(own.map(({ value }) => value)));
  });

  it('moves only the partitions of a stream that is silent for max.poll.interval.ms', async () => {
    await using group = await TestGroup.on(
      cluster,
      cooperativeGroup({ properties: { 'rebalance.drain.timeout.ms': 500 } }),
    );
    const [read, unread] = [group.topic, `${group.topic}-b`];
    await group.createTopics({ [unread]: 2 });
    const member = await group.join({
      topics: { [read]: 2, [unread]: 1 },
      consume: false,
      properties: { 'max.poll.interval.ms': 1_500 },
    });
    const { threadId } = member.stream(read, 0);
    const kept = member.owned.filter(
      (at) => at.startsWith(`${read}/`) && member.threads.get(at) === threadId,
    );
    const silent = without(member.owned, kept);
    member.consume([member.stream(read, 0)]);
    const other = await group.join({ topics: { [unread]: 1 } });
    await group.until('one stream for all that is read', () => {
      return (
        other.owned.length === 2 && [...member.threads.values()].join() === Array(4).fill(threadId).join()
      );
    });
    expect(goneFrom(member, 'released')).toEqual(silent);

    member.consume([member.stream(read, 1)]);
    await group.until('partitions for both streams', () => new Set(member.threads.values()).size === 2);
    expect(await group.flaws()).toEqual(FLAWLESS);
    expect(lostIn(group)).toEqual([]);
  });
});

describe.each(['cooperative-sticky', 'sticky'])('with %s', (strategy) => {
  const properties = strategies(strategy);

  it('a join moves only what the newcomer gets, and a leave only what the leader had', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup({ partitions: 10, properties }));
    const members = [await group.join()];
    const movesBy = async (change: () => Promise<unknown>): Promise<number> => {
      const before = new Map(members.map((member) => [member, member.owned]));
      await change();
      await group.settle();
      return members.flatMap((member) => without(member.owned, before.get(member) ?? [])).length;
    };
    const join = async (): Promise<number> => members.push(await group.join());
    expect([await movesBy(join), await movesBy(join)]).toEqual([5, 3]);
    const [leader] = members.splice(0, 1) as [LocalMember];
    const ofLeader = leader.owned.length;
    expect(await movesBy(() => group.leave(leader))).toBe(ofLeader);
    expect(await group.flaws()).toEqual(FLAWLESS);
    const isEager = members.flatMap((member) => claimsOf(group, member).flat()).length === 0;
    expect(isEager).toBe(strategy === 'sticky');
  });
});

describe('a group with several strategies', () => {
  it('refuses kafkajs while its members are cooperative, and they keep reading', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup());
    const tap = cluster.taps.of(1);
    const members = await joinTwo(group);
    const [generation, released] = [
      syncedGeneration(group),
      members.map((member) => goneFrom(member, 'released')),
    ];
    const kafka = new Kafka({ brokers: [tap.proxy.address], logLevel: logLevel.NOTHING });
    const consumer = kafka.consumer({ groupId: group.name, retry: { retries: 0 } });
    group.defer(() => consumer.disconnect());
    const crash = new Promise((resolve) =>
      consumer.on(consumer.events.CRASH, ({ payload }) => resolve(payload.error)),
    );
    await consumer.subscribe({ topic: group.topic });
    await consumer.run({ eachMessage: () => Promise.resolve() });
    expect(await crash).toMatchObject({ type: 'INCONSISTENT_GROUP_PROTOCOL' });
    await group.settle();
    expect([syncedGeneration(group), members.map((member) => goneFrom(member, 'released'))]).toEqual([
      generation,
      released,
    ]);
  });

  it('gets no claims from members that list an eager one, so it can fall back to that', async () => {
    await using group = await TestGroup.on(
      cluster,
      cooperativeGroup({ partitions: 6, properties: BOTH_STRATEGIES }),
    );
    const tap = cluster.taps.of(1);
    const protocols = new Set<unknown>();
    const watch = tap.rewrite('JoinGroup', ({ errorCode, protocolName }) => {
      if (errorCode === 0) protocols.add(protocolName);
      return undefined;
    });
    const members = await joinTwo(group);
    await group.join({ properties: RANGE });
    await group.settle();
    watch.stop();
    expect([...protocols]).toEqual(['cooperative-sticky', 'range']);
    expect(members.flatMap((member) => claimsOf(group, member).flat())).toEqual([]);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('reads every partition after each step from range to cooperative-sticky and back', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup({ properties: RANGE }));
    const members: LocalMember[] = await joinTwo(group);
    for (const properties of [BOTH_STRATEGIES, COOPERATIVE, BOTH_STRATEGIES, RANGE]) {
      for (const member of members.splice(0)) {
        await group.leave(member);
        members.push(await group.join({ properties }));
        await group.settle();
      }
    }
    expect(await group.flaws()).toEqual(FLAWLESS);
    expect(lostIn(group)).toEqual([]);
  });
});
