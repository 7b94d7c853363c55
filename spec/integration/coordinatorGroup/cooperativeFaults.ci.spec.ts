import { decodeSubscription, encodeSubscription } from '../../../lib/kafka/protocol/consumerProtocol';
import { partitionOf } from '../../support/checker/deliveries';
import { committedBy, lostSessions } from '../../support/checker/excuses';
import { startCluster } from '../../support/cluster/startCluster';
import { cluster, useCluster } from '../../support/cluster/useCluster';
import { generationOf, GROUP_G, numbered, untilReceived, valuesOf } from '../../support/group/embeddedGroup';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import type { Rewrite } from '../../support/proxy/KafkaTap';
import { useClocksWithoutStalls } from '../../support/withoutStalls';
import { claimsOf, memberIdOf, removeMember, sharesOf, syncedGeneration } from '../support/classicProtocol';
import { BOTH_STRATEGIES, COOPERATIVE, cooperativeGroup, tappedKafka } from '../support/coordinatorOptions';
import { joinTwo, untilDelivered } from '../support/groupSteps';
import { rewriteFor } from '../support/groupTap';
import { holdRebalance } from '../support/holdRebalance';
import { goneFrom, lostIn } from '../support/partitionLists';

const LOADING = 14;
const ILLEGAL_GENERATION = 22;
const UNKNOWN_MEMBER_ID = 25;
const REBALANCE_IN_PROGRESS = 27;

const SESSION_MS = 2_000;
const SHORT_SESSION = { 'session.timeout.ms': SESSION_MS };

/** The member learns nothing from its heartbeats. Its other requests still work. */
function cutHeartbeats(group: TestGroup, member: LocalMember): Rewrite {
  return rewriteFor(group, member, 'Heartbeat', (response) => ({ ...response, errorCode: LOADING }));
}

/** Resolves when the member has received a message this long from now, or has lost its partitions. */
async function readFor(ms: number, group: TestGroup, member: LocalMember): Promise<void> {
  const untilMs = performance.now() + ms;
  await group.until(
    'later messages',
    () => (member.messages.at(-1)?.atMs ?? 0) > untilMs || lostIn(group).length > 0,
  );
}

describe('a cooperative member', () => {
  useCluster(tappedKafka('3.9.1'));
  useClocksWithoutStalls();

  it.each([
    ['JoinGroup', UNKNOWN_MEMBER_ID],
    ['SyncGroup', UNKNOWN_MEMBER_ID],
    ['SyncGroup', ILLEGAL_GENERATION],
  ] as const)('whose %s gets error %s loses its partitions, and claims none', async (api, errorCode) => {
    await using group = await TestGroup.on(cluster, cooperativeGroup({ partitions: 6 }));
    const tap = cluster.taps.of(1);
    const [, member] = await joinTwo(group);
    const [owned, memberId] = [member.owned, memberIdOf(group, member)];
    const response = tap.hold(api, member.consumerId);
    const joining = group.join();
    await response.arrived;
    const joins = claimsOf(group, member).length;
    response.release(errorCode);
    await group.until('the next join', () => claimsOf(group, member).length > joins);
    expect(lostIn(group)).toEqual(owned);
    expect(claimsOf(group, member).slice(joins - 1, joins + 1)).toEqual([owned, []]);

    if (errorCode === UNKNOWN_MEMBER_ID) await removeMember(group, memberId);
    await joining;
    await group.settle();
    group.excuse(lostSessions(member));
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('that misses a SyncGroup claims its partitions again, and gives up only what balance needs', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup({ partitions: 12 }));
    const tap = cluster.taps.of(1);
    const [leader] = await joinTwo(group);
    const slow = await group.join();
    await group.settle();
    const [owned, leaderJoins] = [slow.owned, claimsOf(group, leader).length];
    const response = tap.hold('SyncGroup', slow.consumerId);
    const joining = group.join();
    await response.arrived;
    await group.until('the second round', () => claimsOf(group, leader).length >= leaderJoins + 2);
    const joins = claimsOf(group, slow).length;
    response.release(REBALANCE_IN_PROGRESS);
    await joining;
    await group.settle();
    expect(claimsOf(group, slow)[joins]).toEqual(owned);
    expect([goneFrom(slow, 'released').length, lostIn(group)]).toEqual([1, []]);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('that is new hears of the second round long before its next regular heartbeat', async () => {
    await using group = await TestGroup.on(
      cluster,
      cooperativeGroup({ properties: { 'session.timeout.ms': 600_000 } }),
    );
    await group.join();
    const newcomer = group.prepare({
      properties: { 'heartbeat.interval.ms': 200_000, 'max.poll.interval.ms': 600_000 },
    });
    const joining = newcomer.start();
    await group.until('the share of the newcomer', () => newcomer.owned.length > 0);
    expect((await joining).owned).toHaveLength(2);
  });

  it('keeps the connection of a heartbeat that is on its way when its join ends', async () => {
    await using group = await TestGroup.on(
      cluster,
      cooperativeGroup({ properties: { 'session.timeout.ms': 300_000 } }),
    );
    const tap = cluster.taps.of(1);
    const member = await group.join();
    await member.connector.commitOffsets();
    const countOf = (api: 'FindCoordinator' | 'SyncGroup'): number =>
      tap.requests(api, member.consumerId).length;
    const join = tap.hold('JoinGroup', member.consumerId);
    const joining = group.join();
    await join.arrived;
    const heartbeat = tap.hold('Heartbeat', member.consumerId);
    await heartbeat.arrived;
    const [searches, syncs] = [countOf('FindCoordinator'), countOf('SyncGroup')];
    join.release();
    await group.until('the SyncGroup', () => countOf('SyncGroup') > syncs);
    heartbeat.release();
    await joining;
    await group.leave(await group.join()); // only a heartbeat announces these rebalances
    await group.settle();
    expect(countOf('FindCoordinator')).toBe(searches);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('that is new waits for its partitions, although their owner misses a SyncGroup', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup());
    const tap = cluster.taps.of(1);
    const leader = await group.join({ topics: {} });
    const owner = await group.join();
    const leaderJoins = claimsOf(group, leader).length;
    const response = tap.hold('SyncGroup', owner.consumerId);
    const owned = group.join().then((newcomer) => newcomer.owned);
    await group.until('the second round', () => claimsOf(group, leader).length >= leaderJoins + 2);
    response.release(REBALANCE_IN_PROGRESS);
    expect(await owned).toHaveLength(2);
  });

  it.each([
    ['an older generation', 1],
    ['the same generation', 0],
  ])(
    'that leads gives nobody a partition that is still read, whatever another claims for %s',
    async (_, age) => {
      await using group = await TestGroup.on(cluster, cooperativeGroup({ partitions: 6 }));
      const tap = cluster.taps.of(1);
      const leader = await group.join();
      await group.leave(await group.join({ topics: {} }));
      await group.until('the third generation', () => syncedGeneration(group) === 3);
      await group.settle();
      const claimant = group.prepare();
      const claim = tap.rewrite('JoinGroup', (response, { header }) => {
        if (header.clientId !== leader.consumerId) return undefined;
        claim.stop();
        const owned = [0, 1, 2].map((partition) => ({ topic: group.topic, partition }));
        const members = response.members.map((member) => {
          if (!member.memberId.startsWith(claimant.consumerId)) return member;
          const subscription = { ...decodeSubscription(member.metadata), owned, generation: 3 - age };
          return { ...member, metadata: encodeSubscription(subscription, 2) };
        });
        return { ...response, members };
      });
      await claimant.start();
      await group.settle();
      expect(sharesOf(group, claimant, leader).map(({ length }) => length)).toEqual([0, 3]);
      expect(await group.flaws()).toEqual(FLAWLESS);
    },
  );

  it('stops delivering when its lease ends during a join, and starts again at the committed offsets', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup());
    const member = await group.join({ properties: SHORT_SESSION });
    const owned = member.owned;
    using rebalance = await holdRebalance(group, member);
    const cut = cutHeartbeats(group, member);
    await group.until('the loss', () => lostIn(group).length > 0);
    const [received, produced] = [member.messages.length, group.produced.length];
    await group.until('more messages in the logs', () => group.produced.length > produced + 24);
    expect([lostIn(group), member.owned, member.messages.length]).toEqual([owned, [], received]);

    cut.stop();
    rebalance.release();
    await group.settle(member);
    group.excuse(lostSessions(member));
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it.each(['follower', 'leader'])(
    'that is a static %s and restarts between the rounds leaves no partition unread',
    async (role) => {
      await using group = await TestGroup.on(
        cluster,
        cooperativeGroup({ properties: { 'session.timeout.ms': 300_000 } }),
      );
      const tap = cluster.taps.of(1);
      if (role === 'follower') await group.join({ topics: {}, properties: { 'heartbeat.interval.ms': 300 } });
      const properties = { 'group.instance.id': 'static', 'heartbeat.interval.ms': 300 };
      const member = await group.join({ properties });
      const response = tap.hold('SyncGroup', member.consumerId);
      const joining = group.join();
      await response.arrived;
      const secondJoin = tap.delay('JoinGroup', member.consumerId);
      response.release();
      await secondJoin.sent;
      await group.leave(member);
      await group.settle(await group.join({ properties }), await joining);
      expect(await group.flaws()).toEqual(FLAWLESS);
    },
  );

  it('commits everything if it shuts down while its join waits, and does not wait for the others', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup());
    const [other, member] = await joinTwo(group);
    using rebalance = await holdRebalance(group, other, member);
    await untilDelivered(group, member, member.owned);
    await group.leave(member);
    rebalance.release();
    await group.settle(other);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it.each([
    ['JoinGroup', 'leader'],
    ['JoinGroup', 'follower'],
    ['SyncGroup', 'follower'],
  ] as const)(
    'commits everything if it shuts down before the response to %s, as the %s',
    async (api, role) => {
      await using group = await TestGroup.on(cluster, cooperativeGroup({ partitions: 6 }));
      const tap = cluster.taps.of(1);
      const member = (await joinTwo(group))[role === 'leader' ? 0 : 1];
      const response = tap.hold(api, member.consumerId);
      const joining = group.join();
      await response.arrived;
      await untilDelivered(group, member, member.owned);
      const commits = tap.requests('OffsetCommit', member.consumerId).length;
      const leaving = group.leave(member);
      await group.until('its commit', () => tap.requests('OffsetCommit', member.consumerId).length > commits);
      response.release();
      await Promise.all([leaving, joining]);
      await group.settle();
      expect(await group.flaws()).toEqual(FLAWLESS);
      expect(member.logged.errors).toEqual([]);
    },
  );

  describe('that shuts down while its join and a commit are under way', () => {
    /** Resolves when only the response to the commit keeps the member from releasing its partitions. */
    async function beginRelease(group: TestGroup) {
      const tap = cluster.taps.of(1);
      const member = await group.join({ properties: { 'auto.commit.enable': false } });
      const { owned, connector } = member;
      await untilDelivered(group, member, owned);
      const join = tap.hold('JoinGroup', member.consumerId);
      const joining = group.join({ topics: {} });
      await join.arrived;
      const commit = tap.hold('OffsetCommit', member.consumerId);
      const committing = connector.commitOffsets();
      await commit.arrived;
      const leaving = group.leave(member);
      await group.until('the start of the release', () => member.owned.length === 0);
      return { member, owned, join, commit, committing, ended: Promise.all([joining, leaving]) };
    }

    it('still lists its partitions if it must join again, and completes the commit', async () => {
      await using group = await TestGroup.on(cluster, cooperativeGroup());
      const { member, owned, join, commit, committing, ended } = await beginRelease(group);
      const joins = claimsOf(group, member).length;
      join.release(REBALANCE_IN_PROGRESS);
      await group.until('the next join', () => claimsOf(group, member).length > joins);
      const claimed = claimsOf(group, member)[joins];
      commit.release();
      await Promise.allSettled([committing, ended]);
      expect(claimed).toEqual(owned);
      expect([...committedBy(member).keys()].sort()).toEqual(owned);
    });

    it('does not join again once it has been removed', async () => {
      await using group = await TestGroup.on(cluster, cooperativeGroup());
      const { member, join, commit, committing, ended } = await beginRelease(group);
      const joins = claimsOf(group, member).length;
      join.release(ILLEGAL_GENERATION);
      await group.until('the loss', () => member.eventsOf('session:lost').length > 0);
      commit.release();
      await Promise.allSettled([committing, ended]);
      expect(claimsOf(group, member)).toHaveLength(joins);
    });
  });

  it('keeps its partitions if the coordinator moves while its join waits', async () => {
    await using embedded = await startCluster({ kafka: '3.9', brokers: 2 });
    await using group = await TestGroup.on(embedded, { ...GROUP_G, topics: { t: 6 } });
    const member = await group.join({ properties: COOPERATIVE });
    const laggard = group.prepare({
      topics: {},
      properties: BOTH_STRATEGIES,
    });
    const holds: Promise<void>[] = [];
    laggard.connector.setConsumerRebalanceListener({ beforeReleasingPartitions: () => holds[0] });
    await laggard.start();
    const runs = (): number => member.eventsOf('rebalance:started').length;
    const [generation, before] = [generationOf(group), runs()];
    const held = (async () => {
      await group.until('the join', () => runs() > before);
      for (const { partition, leader } of embedded.describeTopic('__consumer_offsets')) {
        embedded.moveLeader('__consumer_offsets', partition, 3 - leader);
      }
      embedded.produce('t', numbered(12));
      await untilReceived([member], numbered(12));
      await member.connector.commitOffsets();
      expect(generationOf(group)).toBe(generation);
    })();
    holds.push(held);
    const [newcomer] = await Promise.all([group.join({ properties: COOPERATIVE }), held]);
    await group.settle(member, newcomer);
    embedded.produce('t', numbered(12, 'later'));
    await untilReceived([member, newcomer], numbered(24));
    expect(valuesOf([member, newcomer])).toHaveLength(24);
    expect([goneFrom(member, 'released'), goneFrom(member, 'lost')]).toEqual([newcomer.owned, []]);
  });
});

describe.each(['3.9.1', '1.1.1'])('on Kafka %s, a cooperative member', (kafka) => {
  useCluster(tappedKafka(kafka));

  it('repeats a commit that its own join has overtaken', async () => {
    await using group = await TestGroup.on(
      cluster,
      cooperativeGroup({ properties: { 'auto.commit.enable': false } }),
    );
    const tap = cluster.taps.of(1);
    const leader = await group.join();
    const response = tap.hold('JoinGroup', leader.consumerId);
    const joining = group.join({ topics: {} });
    await response.arrived;
    await untilDelivered(group, leader, leader.owned);
    const offsets = leader.connector.ownedPartitions();
    const commit = tap.hold('OffsetCommit', leader.consumerId);
    const committing = leader.connector.commitOffsets(offsets);
    await commit.arrived;
    commit.release();
    await untilDelivered(group, leader, leader.owned);
    expect(committedBy(leader).size).toBe(0);
    response.release();
    await Promise.all([committing, joining]);
    expect(committedBy(leader)).toEqual(new Map(offsets.map((at) => [partitionOf(at), at.nextOffset])));
    expect([lostIn(group), syncedGeneration(group)]).toEqual([[], 2]);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('keeps its lease while its join waits for longer than the session timeout', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup());
    const sessionMs = 5_000; // a busy machine must not end it
    const member = await group.join({ properties: { 'session.timeout.ms': sessionMs } });
    using rebalance = await holdRebalance(group, member);
    const generation = syncedGeneration(group);
    await readFor(1.1 * sessionMs, group, member);
    rebalance.release();
    await group.until('the next generation', () => syncedGeneration(group) > generation);
    await group.settle(member);
    expect([member.eventsOf('session:lost'), goneFrom(member, 'released')]).toEqual([[], []]);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('that gets no response to its join stops before another member takes over', async () => {
    await using group = await TestGroup.on(cluster, cooperativeGroup());
    const tap = cluster.taps.of(1);
    const member = await group.join({ properties: SHORT_SESSION });
    // Neither this join nor its repeat tells the member that the coordinator now waits for its SyncGroup.
    const response = tap.hold('JoinGroup', member.consumerId);
    const joining = group.join();
    await response.arrived;
    tap.delay('JoinGroup', member.consumerId);
    await readFor(0.6 * SESSION_MS, group, member);
    cutHeartbeats(group, member);
    const other = await joining;
    await untilDelivered(group, other, other.owned);
    await untilDelivered(group, other, other.owned);
    expect(other.owned).toHaveLength(4);
    expect(member.messages.filter(({ at }) => at > (other.messages[0]?.at ?? 0))).toEqual([]);
  });
});
