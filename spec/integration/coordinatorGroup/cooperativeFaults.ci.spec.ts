import { decodeSubscription, encodeSubscription } from '../../../lib/kafka/protocol/consumerProtocol';
import { partitionOf } from '../../support/checker/deliveries';
import { committedBy, lostSessions } from '../../support/checker/excuses';
import {
  embeddedGroup,
  generationOf,
  numbered,
  untilReceived,
  valuesOf,
} from '../../support/group/embeddedGroup';
import { FLAWLESS } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import {
  BOTH_STRATEGIES,
  COOPERATIVE,
  type CoordinatedScene,
  goneFrom,
  useCoordinator,
} from '../support/CoordinatedScene';

const LOADING = 14;
const ILLEGAL_GENERATION = 22;
const UNKNOWN_MEMBER_ID = 25;
const REBALANCE_IN_PROGRESS = 27;

const SESSION_MS = 2_000;
const SHORT_SESSION = { 'session.timeout.ms': SESSION_MS };

/** The member learns nothing from its heartbeats. Its other requests still work. */
function cutHeartbeats({ tap }: CoordinatedScene, { consumerId }: LocalMember): { stop(): void } {
  return tap.rewrite('Heartbeat', (response, { header }) =>
    header.clientId === consumerId ? { ...response, errorCode: LOADING } : undefined,
  );
}

/** Resolves when the member has received a message this long from now, or has lost its partitions. */
async function readFor(ms: number, scene: CoordinatedScene, member: LocalMember): Promise<void> {
  const untilMs = performance.now() + ms;
  await scene.group.until(
    'later messages',
    () => (member.messages.at(-1)?.atMs ?? 0) > untilMs || scene.lost.length > 0,
  );
}

describe('a cooperative member', () => {
  const newScene = useCoordinator('3.9.1');

  it.each([
    ['JoinGroup', UNKNOWN_MEMBER_ID],
    ['SyncGroup', UNKNOWN_MEMBER_ID],
    ['SyncGroup', ILLEGAL_GENERATION],
  ] as const)('whose %s gets error %s loses its partitions, and claims none', async (api, errorCode) => {
    await using scene = await newScene({ partitions: 6 });
    const { group, tap } = scene;
    const [, member] = await scene.pair();
    const [owned, memberId] = [member.owned, scene.memberIdOf(member)];
    const response = tap.hold(api, member.consumerId);
    const joining = scene.join();
    await response.arrived;
    const joins = scene.claimsOf(member).length;
    response.release(errorCode);
    await group.until('the next join', () => scene.claimsOf(member).length > joins);
    expect(scene.lost).toEqual(owned);
    expect(scene.claimsOf(member).slice(joins - 1, joins + 1)).toEqual([owned, []]);

    if (errorCode === UNKNOWN_MEMBER_ID) await scene.remove(memberId);
    await joining;
    await group.settle();
    group.excuse(lostSessions(member));
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('that misses a SyncGroup claims its partitions again, and gives up only what balance needs', async () => {
    await using scene = await newScene({ partitions: 12 });
    const { group, tap } = scene;
    const [leader] = await scene.pair();
    const slow = await scene.join();
    await group.settle();
    const [owned, leaderJoins] = [slow.owned, scene.claimsOf(leader).length];
    const response = tap.hold('SyncGroup', slow.consumerId);
    const joining = scene.join();
    await response.arrived;
    await group.until('the second round', () => scene.claimsOf(leader).length >= leaderJoins + 2);
    const joins = scene.claimsOf(slow).length;
    response.release(REBALANCE_IN_PROGRESS);
    await joining;
    await group.settle();
    expect(scene.claimsOf(slow)[joins]).toEqual(owned);
    expect([goneFrom(slow, 'released').length, scene.lost]).toEqual([1, []]);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('that is new hears of the second round long before its next regular heartbeat', async () => {
    await using scene = await newScene({ properties: { 'session.timeout.ms': 600_000 } });
    await scene.join();
    const newcomer = scene.prepare({
      properties: { 'heartbeat.interval.ms': 200_000, 'max.poll.interval.ms': 600_000 },
    });
    const joining = newcomer.start();
    await scene.group.until('the share of the newcomer', () => newcomer.owned.length > 0);
    expect((await joining).owned).toHaveLength(2);
  });

  it('keeps the connection of a heartbeat that is on its way when its join ends', async () => {
    await using scene = await newScene({ properties: { 'session.timeout.ms': 300_000 } });
    const { group, tap } = scene;
    const member = await scene.join();
    await member.connector.commitOffsets();
    const countOf = (api: 'FindCoordinator' | 'SyncGroup'): number =>
      tap.requests(api, member.consumerId).length;
    const join = tap.hold('JoinGroup', member.consumerId);
    const joining = scene.join();
    await join.arrived;
    const heartbeat = tap.hold('Heartbeat', member.consumerId);
    await heartbeat.arrived;
    const [searches, syncs] = [countOf('FindCoordinator'), countOf('SyncGroup')];
    join.release();
    await group.until('the SyncGroup', () => countOf('SyncGroup') > syncs);
    heartbeat.release();
    await joining;
    await group.leave(await scene.join()); // only a heartbeat announces these rebalances
    await group.settle();
    expect(countOf('FindCoordinator')).toBe(searches);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('that is new waits for its partitions, although their owner misses a SyncGroup', async () => {
    await using scene = await newScene();
    const { group, tap } = scene;
    const leader = await scene.join({ topics: {} });
    const owner = await scene.join();
    const leaderJoins = scene.claimsOf(leader).length;
    const response = tap.hold('SyncGroup', owner.consumerId);
    const owned = scene.join().then((newcomer) => newcomer.owned);
    await group.until('the second round', () => scene.claimsOf(leader).length >= leaderJoins + 2);
    response.release(REBALANCE_IN_PROGRESS);
    expect(await owned).toHaveLength(2);
  });

  it.each([
    ['an older generation', 1],
    ['the same generation', 0],
  ])(
    'that leads gives nobody a partition that is still read, whatever another claims for %s',
    async (_, age) => {
      await using scene = await newScene({ partitions: 6 });
      const { group, tap } = scene;
      const leader = await scene.join();
      await group.leave(await scene.join({ topics: {} }));
      await group.until('the third generation', () => scene.generation === 3);
      await group.settle();
      const claimant = scene.prepare();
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
      expect(scene.sharesOf(claimant, leader).map(({ length }) => length)).toEqual([0, 3]);
      expect(await group.flaws()).toEqual(FLAWLESS);
    },
  );

  it('stops delivering when its lease ends during a join, and starts again at the committed offsets', async () => {
    await using scene = await newScene();
    const { group } = scene;
    const member = await scene.join({ properties: SHORT_SESSION });
    const owned = member.owned;
    const rebalance = await (await scene.addLaggard())(member);
    const cut = cutHeartbeats(scene, member);
    await group.until('the loss', () => scene.lost.length > 0);
    const [received, produced] = [member.messages.length, group.produced.length];
    await group.until('more messages in the logs', () => group.produced.length > produced + 24);
    expect([scene.lost, member.owned, member.messages.length]).toEqual([owned, [], received]);

    cut.stop();
    rebalance.release();
    await group.settle(member);
    group.excuse(lostSessions(member));
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it.each(['follower', 'leader'])(
    'that is a static %s and restarts between the rounds leaves no partition unread',
    async (role) => {
      await using scene = await newScene({ properties: { 'session.timeout.ms': 300_000 } });
      const { group, tap } = scene;
      if (role === 'follower') await scene.join({ topics: {}, properties: { 'heartbeat.interval.ms': 300 } });
      const properties = { 'group.instance.id': 'static', 'heartbeat.interval.ms': 300 };
      const member = await scene.join({ properties });
      const response = tap.hold('SyncGroup', member.consumerId);
      const joining = scene.join();
      await response.arrived;
      const secondJoin = tap.delay('JoinGroup', member.consumerId);
      response.release();
      await secondJoin.sent;
      await group.leave(member);
      await group.settle(await scene.join({ properties }), await joining);
      expect(await group.flaws()).toEqual(FLAWLESS);
    },
  );

  it('commits everything if it shuts down while its join waits, and does not wait for the others', async () => {
    await using scene = await newScene();
    const [other, member] = await scene.pair();
    const rebalance = await (await scene.addLaggard())(other, member);
    await scene.untilDelivered(member, member.owned);
    await scene.group.leave(member);
    rebalance.release();
    await scene.group.settle(other);
    expect(await scene.group.flaws()).toEqual(FLAWLESS);
  });

  it.each([
    ['JoinGroup', 'leader'],
    ['JoinGroup', 'follower'],
    ['SyncGroup', 'follower'],
  ] as const)(
    'commits everything if it shuts down before the response to %s, as the %s',
    async (api, role) => {
      await using scene = await newScene({ partitions: 6 });
      const { group, tap } = scene;
      const member = (await scene.pair())[role === 'leader' ? 0 : 1];
      const response = tap.hold(api, member.consumerId);
      const joining = scene.join();
      await response.arrived;
      await scene.untilDelivered(member, member.owned);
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
    async function beginRelease(scene: CoordinatedScene) {
      const { group, tap } = scene;
      const member = await scene.join({ properties: { 'auto.commit.enable': false } });
      const { owned, connector } = member;
      await scene.untilDelivered(member, owned);
      const join = tap.hold('JoinGroup', member.consumerId);
      const joining = scene.join({ topics: {} });
      await join.arrived;
      const commit = tap.hold('OffsetCommit', member.consumerId);
      const committing = connector.commitOffsets();
      await commit.arrived;
      const leaving = group.leave(member);
      await group.until('the start of the release', () => member.owned.length === 0);
      return { member, owned, join, commit, committing, ended: Promise.all([joining, leaving]) };
    }

    it('still lists its partitions if it must join again, and completes the commit', async () => {
      await using scene = await newScene();
      const { member, owned, join, commit, committing, ended } = await beginRelease(scene);
      const joins = scene.claimsOf(member).length;
      join.release(REBALANCE_IN_PROGRESS);
      await scene.group.until('the next join', () => scene.claimsOf(member).length > joins);
      const claimed = scene.claimsOf(member)[joins];
      commit.release();
      await Promise.allSettled([committing, ended]);
      expect(claimed).toEqual(owned);
      expect([...committedBy(member).keys()].sort()).toEqual(owned);
    });

    it('does not join again once it has been removed', async () => {
      await using scene = await newScene();
      const { member, join, commit, committing, ended } = await beginRelease(scene);
      const joins = scene.claimsOf(member).length;
      join.release(ILLEGAL_GENERATION);
      await scene.group.until('the loss', () => member.eventsOf('session:lost').length > 0);
      commit.release();
      await Promise.allSettled([committing, ended]);
      expect(scene.claimsOf(member)).toHaveLength(joins);
    });
  });

  it('keeps its partitions if the coordinator moves while its join waits', async () => {
    await using group = await embeddedGroup({ kafka: '3.9', brokers: 2, topics: { t: 6 } });
    const { cluster } = group;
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
      for (const { partition, leader } of cluster.describeTopic('__consumer_offsets')) {
        cluster.moveLeader('__consumer_offsets', partition, 3 - leader);
      }
      cluster.produce('t', numbered(12));
      await untilReceived([member], numbered(12));
      await member.connector.commitOffsets();
      expect(generationOf(group)).toBe(generation);
    })();
    holds.push(held);
    const [newcomer] = await Promise.all([group.join({ properties: COOPERATIVE }), held]);
    await group.settle(member, newcomer);
    cluster.produce('t', numbered(12, 'later'));
    await untilReceived([member, newcomer], numbered(24));
    expect(valuesOf([member, newcomer])).toHaveLength(24);
    expect([goneFrom(member, 'released'), goneFrom(member, 'lost')]).toEqual([newcomer.owned, []]);
  });
});

describe.each(['3.9.1', '1.1.1'])('on Kafka %s, a cooperative member', (kafka) => {
  const newScene = useCoordinator(kafka);

  it('repeats a commit that its own join has overtaken', async () => {
    await using scene = await newScene({ properties: { 'auto.commit.enable': false } });
    const { group, tap } = scene;
    const leader = await scene.join();
    const response = tap.hold('JoinGroup', leader.consumerId);
    const joining = scene.join({ topics: {} });
    await response.arrived;
    await scene.untilDelivered(leader, leader.owned);
    const offsets = leader.connector.ownedPartitions();
    const commit = tap.hold('OffsetCommit', leader.consumerId);
    const committing = leader.connector.commitOffsets(offsets);
    await commit.arrived;
    commit.release();
    await scene.untilDelivered(leader, leader.owned);
    expect(committedBy(leader).size).toBe(0);
    response.release();
    await Promise.all([committing, joining]);
    expect(committedBy(leader)).toEqual(new Map(offsets.map((at) => [partitionOf(at), at.nextOffset])));
    expect([scene.lost, scene.generation]).toEqual([[], 2]);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('keeps its lease while its join waits for longer than the session timeout', async () => {
    await using scene = await newScene();
    const sessionMs = 5_000; // a busy machine must not end it
    const member = await scene.join({ properties: { 'session.timeout.ms': sessionMs } });
    const rebalance = await (await scene.addLaggard())(member);
    const generation = scene.generation;
    await readFor(1.1 * sessionMs, scene, member);
    rebalance.release();
    await scene.group.until('the next generation', () => scene.generation > generation);
    await scene.group.settle(member);
    expect([member.eventsOf('session:lost'), goneFrom(member, 'released')]).toEqual([[], []]);
    expect(await scene.group.flaws()).toEqual(FLAWLESS);
  });

  it('that gets no response to its join stops before another member takes over', async () => {
    await using scene = await newScene();
    const { tap } = scene;
    const member = await scene.join({ properties: SHORT_SESSION });
    // Neither this join nor its repeat tells the member that the coordinator now waits for its SyncGroup.
    const response = tap.hold('JoinGroup', member.consumerId);
    const joining = scene.join();
    await response.arrived;
    tap.delay('JoinGroup', member.consumerId);
    await readFor(0.6 * SESSION_MS, scene, member);
    cutHeartbeats(scene, member);
    const other = await joining;
    await scene.untilDelivered(other, other.owned);
    await scene.untilDelivered(other, other.owned);
    expect(other.owned).toHaveLength(4);
    expect(member.messages.filter(({ at }) => at > (other.messages[0]?.at ?? 0))).toEqual([]);
  });
});
