import { startCluster } from '../../support/cluster/startCluster';
import {
  committedOf,
  generationOf,
  GROUP_G,
  memberIdsOf,
  numbered,
  untilReceived,
  valuesOf,
} from '../../support/group/embeddedGroup';
import { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { waitFor } from '../../support/waitFor';

const LOADING = 14;
const NOT_AVAILABLE = 15;
const NOT_COORDINATOR = 16;
const ILLEGAL_GENERATION = 22;
const UNKNOWN_MEMBER_ID = 25;
const REBALANCE_IN_PROGRESS = 27;

/** Expects that all values are received, by these members together, and each value once. */
async function expectOnce(members: LocalMember[], values: string[]): Promise<void> {
  await untilReceived(members, values);
  expect(valuesOf(members).sort()).toEqual([...values].sort());
}

const lostBy = (member: LocalMember): number => member.eventsOf('partitions:lost').length;
const codeOf = (error: unknown): unknown => (error as { code?: unknown }).code;

describe('a temporary error of the coordinator', () => {
  it.each([
    ['JoinGroup', '1.1'],
    ['SyncGroup', '1.1'],
    ['Heartbeat', '1.1'],
    ['OffsetCommit', '1.1'],
    ['OffsetFetch', '1.1'],
    ['JoinGroup', '3.9'],
    ['SyncGroup', '3.9'],
    ['Heartbeat', '3.9'],
    ['OffsetCommit', '3.9'],
    ['OffsetFetch', '3.9'],
  ] as const)('in response to %s (%s) only repeats the request', async (api, kafka) => {
    await using cluster = await startCluster({ kafka, brokers: 2 });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 3 } });
    cluster.produce('t', numbered(30, 'a'));
    const first = await group.join({ name: 'first' });
    await untilReceived([first], numbered(30, 'a'));
    await first.stop();
    const failures = [LOADING, NOT_AVAILABLE, NOT_COORDINATOR].map((errorCode) =>
      cluster.failNextRequest({ api, errorCode }),
    );
    const second = await group.join({ name: 'second', properties: { 'auto.commit.interval.ms': 50 } });
    cluster.produce('t', numbered(30, 'b'));
    await waitFor(() => failures.every(({ timesLeft }) => timesLeft === 0), {
      description: `errors of ${api}`,
    });
    await expectOnce([first, second], [...numbered(30, 'a'), ...numbered(30, 'b')]);
    expect(lostBy(second)).toBe(0);
    expect(generationOf(group)).toBeLessThanOrEqual(3);
  });

  it('leads to the new coordinator when the group has moved, also for commits', async () => {
    await using cluster = await startCluster({ kafka: '3.9', brokers: 2 });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const member = await group.join({ name: 'member' });
    const generation = generationOf(group);
    for (const { partition, leader } of cluster.describeTopic('__consumer_offsets')) {
      cluster.moveLeader('__consumer_offsets', partition, leader === 1 ? 2 : 1);
    }
    cluster.produce('t', numbered(10));
    await untilReceived([member], numbered(10));
    await member.connector.commitOffsets();
    expect(committedOf(group).reduce((sum = 0, offset = 0) => sum + offset, 0)).toBe(10);
    await member.stop();
    expect(generationOf(group)).toBeLessThanOrEqual(generation + 1);
  });

  it('does not end the membership when the broker that coordinates the group stops', async () => {
    await using cluster = await startCluster({ kafka: '1.1', brokers: 2 });
    await using group = await TestGroup.on(cluster, {
      ...GROUP_G,
      topics: { t: { partitions: 2, replicas: 2 } },
    });
    const first = await group.join({ name: 'first' });
    const second = await group.join({ name: 'second' });
    await group.settle(first, second);
    const leaders = cluster.describeTopic('__consumer_offsets').map(({ leader }) => leader);
    await cluster.stopBroker(leaders[0] ?? 1);
    cluster.produce('t', numbered(10));
    await expectOnce([first, second], numbered(10));
    await group.settle(first, second);
    expect([lostBy(first), lostBy(second)]).toEqual([0, 0]);
  });
});

describe('a member that waits for the others to join', () => {
  it('finds the new coordinator if the old one disappears without closing the connection', async () => {
    await using cluster = await startCluster({ kafka: '3.9', brokers: 2 });
    await using group = await TestGroup.on(cluster, {
      ...GROUP_G,
      topics: { t: { partitions: 2, replicas: 2 } },
    });
    cluster.produce('t', numbered(2));
    const busy = await group.join({
      name: 'busy',
      consume: false,
      properties: { 'rebalance.drain.timeout.ms': 30_000 },
    });
    const leaveTo = (to: number): void => {
      for (const topic of ['t', '__consumer_offsets']) {
        for (const { partition, leader } of cluster.describeTopic(topic)) {
          if (leader !== to) cluster.moveLeader(topic, partition, to);
        }
      }
    };
    leaveTo(1);
    const loop = busy.stream('t').messages();
    await loop.next();
    const starting = group.join({ name: 'waiting', properties: { 'socket.timeout.ms': 1_000 } });
    await waitFor(() => memberIdsOf(group).length === 2, { description: 'the waiting member' });
    cluster.network.blackHole({ server: 'broker', number: 1, client: 'waiting' });
    leaveTo(2);
    await loop.return?.();
    busy.consume();
    const waiting = await starting;
    await group.settle(busy, waiting);
    expect(waiting.owned).toHaveLength(1);
    cluster.network.heal();
  });
});

describe('a refused commit', () => {
  it('that was sent before a rebalance neither delays it nor is repeated', async () => {
    await using cluster = await startCluster({ kafka: '3.9', taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 4 } });
    const tap = cluster.taps.of(1);
    cluster.produce('t', numbered(40));
    const first = await group.join({
      name: 'first',
      properties: { 'offsets.channel.socket.timeout.ms': 1_000 },
    });
    await untilReceived([first], numbered(40));
    const held = tap.hold('OffsetCommit', 'first');
    const commit = first.connector.commitOffsets().catch((error: unknown) => error);
    await held.arrived;
    const second = await group.join({ name: 'second' });
    await group.settle(first, second);
    held.release(REBALANCE_IN_PROGRESS);
    expect(codeOf(await commit)).toBe('COMMIT_FAILED');
    cluster.produce('t', numbered(40, 'later'));
    await untilReceived([first, second], numbered(40, 'later'));
  });

  it.each([
    [REBALANCE_IN_PROGRESS, 'rebalancing'],
    [ILLEGAL_GENERATION, 'rebalanced without'],
    [UNKNOWN_MEMBER_ID, 'removed'],
  ])(
    'with error %s rejects clearly, is not repeated, and makes the member join at once',
    async (code, text) => {
      await using cluster = await startCluster({ kafka: '3.9', taps: true });
      await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
      const tap = cluster.taps.of(1);
      cluster.produce('t', numbered(10));
      const member = await group.join({
        name: 'member',
        properties: { 'heartbeat.interval.ms': 60_000, 'session.timeout.ms': 300_000 },
      });
      await untilReceived([member], numbered(10));
      const [generation, commits] = [generationOf(group), tap.requests('OffsetCommit').length];
      const joins = tap.requests('JoinGroup').length;
      cluster.failNextRequest({ api: 'OffsetCommit', errorCode: code });
      const error: unknown = await member.connector.commitOffsets().catch((reason: unknown) => reason);
      expect(codeOf(error)).toBe('COMMIT_FAILED');
      expect((error as Error).message).toContain(text);
      await waitFor(() => generationOf(group) > generation, { description: 'the next generation' });
      await group.settle(member);
      const repeated = tap
        .requests('OffsetCommit')
        .slice(commits + 1)
        .filter(({ generationIdOrMemberEpoch }) => generationIdOrMemberEpoch === generation);
      // A member that still has its partitions commits once more before it joins the next generation.
      expect(repeated.length).toBeLessThanOrEqual(code === REBALANCE_IN_PROGRESS ? 1 : 0);
      const next = tap.requests('JoinGroup').slice(joins);
      expect(next[0]?.memberId === '').toBe(code === UNKNOWN_MEMBER_ID);
      cluster.produce('t', numbered(10, 'later'));
      await untilReceived([member], numbered(10, 'later'));
    },
  );

  it('of an earlier generation, or such a heartbeat, does not end the present one', async () => {
    await using cluster = await startCluster({ kafka: '3.9', taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const tap = cluster.taps.of(1);
    cluster.produce('t', numbered(10));
    const first = await group.join({
      name: 'first',
      properties: { 'offsets.channel.socket.timeout.ms': 1_000 },
    });
    await untilReceived([first], numbered(10));
    const commit = tap.hold('OffsetCommit', 'first');
    const committing = first.connector.commitOffsets().catch((error: unknown) => error);
    await commit.arrived;
    const second = await group.join({ name: 'second' });
    await group.settle(first, second);
    const generation = generationOf(group);
    commit.release(UNKNOWN_MEMBER_ID);
    expect(codeOf(await committing)).toBe('COMMIT_FAILED');
    const beats = tap.requests('Heartbeat', 'first').length;
    await waitFor(() => tap.requests('Heartbeat', 'first').length > beats + 3, {
      description: 'more heartbeats',
    });
    expect(generationOf(group)).toBe(generation);
    expect(lostBy(first)).toBe(0);
  });
});

describe('heartbeats', () => {
  it('go on after one that has failed for another reason', async () => {
    await using cluster = await startCluster({ kafka: '3.9', taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const member = await group.join({ name: 'member' });
    const generation = generationOf(group);
    const failure = cluster.failNextRequest({ api: 'Heartbeat', errorCode: -1 });
    await waitFor(() => failure.timesLeft === 0, { description: 'the failure' });
    const beats = cluster.taps.of(1).requests('Heartbeat').length;
    await waitFor(() => cluster.taps.of(1).requests('Heartbeat').length > beats + 3, {
      description: 'more heartbeats',
    });
    expect(generationOf(group)).toBe(generation);
    expect(member.owned).toHaveLength(2);
  });

  it('whose responses are lost are repeated in time, and the partitions stay', async () => {
    await using cluster = await startCluster({ kafka: '3.9', taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const member = await group.join({
      name: 'member',
      properties: { 'session.timeout.ms': 30_000, 'heartbeat.interval.ms': 300 },
    });
    const generation = generationOf(group);
    const held = cluster.taps.of(1).hold('Heartbeat');
    await held.arrived;
    const beats = cluster.taps.of(1).requests('Heartbeat').length;
    await waitFor(() => cluster.taps.of(1).requests('Heartbeat').length > beats + 1, {
      description: 'more heartbeats',
    });
    expect(generationOf(group)).toBe(generation);
    expect(lostBy(member)).toBe(0);
    held.release();
  });

  it('follow a SyncGroup whose response comes late', async () => {
    await using cluster = await startCluster({ kafka: '3.9', taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const held = cluster.taps.of(1).hold('SyncGroup');
    const properties = { 'session.timeout.ms': 6_000 };
    const starting = group.join({ name: 'member', properties });
    await held.arrived;
    await new Promise((resolve) => setTimeout(resolve, 6_500)); // the coordinator has removed the member
    held.release();
    const member = await starting;
    cluster.produce('t', numbered(10));
    await untilReceived([member], numbered(10));
    const beats = cluster.taps.of(1).requests('Heartbeat').length;
    await waitFor(() => cluster.taps.of(1).requests('Heartbeat').length > beats + 1, {
      description: 'more heartbeats',
    });
    expect(valuesOf([member])).toHaveLength(10);
  });
});
