import { setTimeout as delay } from 'node:timers/promises';

import { silentLogger } from '../../../lib/common/logger';
import { encodeAssignment } from '../../../lib/kafka/protocol/consumerProtocol';
import { startCluster } from '../../support/cluster/startCluster';
import {
  generationOf,
  GROUP_G,
  memberIdsOf,
  numbered,
  untilReceived,
  valuesOf,
} from '../../support/group/embeddedGroup';
import { TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import { waitFor } from '../../support/waitFor';
import { memberIdOf, removeMember } from '../support/classicProtocol';
import { BOTH_STRATEGIES, COOPERATIVE } from '../support/coordinatorOptions';

const ILLEGAL_GENERATION = 22;
const UNKNOWN_MEMBER_ID = 25;

const SHORT_SESSIONS = { 'group.min.session.timeout.ms': '1000' };

/** The settings of a cooperative member whose lease ends if a rebalance takes a little longer than `ms`. */
const leaseOf = (ms: number) => ({ ...COOPERATIVE, 'session.timeout.ms': ms, 'max.poll.interval.ms': ms });

describe('a static member that restarts', () => {
  /** Neither the end of a session nor the leader's regular check starts a rebalance. */
  const asStatic = (id: string) => ({
    'group.instance.id': id,
    'session.timeout.ms': 300_000,
    'metadata.max.age.ms': 300_000,
  });

  it.concurrent.each([
    ['another topic', { topics: { b: 1 } }, ['b/0', 'b/1']],
    ['another filter', { filter: { whitelist: 'b' } }, ['b/0', 'b/1']],
    ['one more topic', { topics: { a: 1, b: 1 } }, ['a/1', 'b/0', 'b/1']],
    ['one more topic that another member reads', { topics: { a: 1, c: 1 } }, ['a/1', 'c/1']],
  ])('with %s gets its share of that', async (_, reading, owned) => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { a: 2, b: 2, c: 2 } });
    await group.join({ properties: asStatic('one'), topics: { a: 1, c: 1 } });
    await group.leave(await group.join({ properties: asStatic('two') }));
    const restarted = await group.join({ properties: asStatic('two'), ...reading });
    expect(restarted.owned).toEqual(owned);
  });

  it.concurrent('with another topic gets it at once if it leads', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { a: 1, b: 1 } });
    await group.leave(await group.join({ properties: asStatic('one') }));
    const restarted = await group.join({ properties: asStatic('one'), topics: { b: 1 } });
    expect(restarted.owned).toEqual(['b/0']);
  });

  it.concurrent('with the same topics starts no rebalance, even if one does not exist', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { a: 2 } });
    const two = { properties: asStatic('two'), topics: { absent: 1, a: 1 } };
    await group.join({ properties: asStatic('one') });
    await group.leave(await group.join(two));
    const generation = generationOf(group);
    expect((await group.join(two)).owned).toEqual(['a/1']);
    expect(generationOf(group)).toBe(generation);
  });
});

describe('a static member that is gone', () => {
  it('costs the cooperative members one rebalance, even if that outlasts their leases', async () => {
    await using cluster = await startCluster({ kafka: '3.9', brokerProperties: SHORT_SESSIONS });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { a: 6 } });
    const member = await group.join({ properties: leaseOf(2_000) });
    const gone = await group.join({ properties: { ...leaseOf(6_000), 'group.instance.id': 'gone' } });
    await group.settle(member, gone);
    await group.leave(gone);
    const generation = generationOf(group);
    let isLost = false;
    member.connector.on('partitions:lost', () => (isLost = true));

    // The brokers wait for the static member until its session ends.
    await member.connector.addMessageStreams({ b: 1 });
    expect([isLost, member.owned.length, generationOf(group)]).toEqual([true, 6, generation + 1]);
  });
});

it('a cooperative member whose lease ends between JoinGroup and SyncGroup accepts that assignment', async () => {
  await using cluster = await startCluster({ kafka: '3.9', brokerProperties: SHORT_SESSIONS, taps: true });
  await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { a: 2 } });
  const member = await group.join({ properties: leaseOf(2_000) });
  const generation = generationOf(group);
  const response = cluster.taps.of(1).hold('SyncGroup');
  member.connector.on('partitions:lost', () => response.release());
  await member.connector.addMessageStreams({ b: 1 });
  expect([member.owned.length, generationOf(group)]).toEqual([2, generation + 1]);
});

it('does not lose that assignment while it waits for its first heartbeat', async () => {
  await using cluster = await startCluster({ kafka: '3.9', brokerProperties: SHORT_SESSIONS, taps: true });
  await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { a: 2 } });
  const member = await group.join({ properties: leaseOf(4_000) });
  const generation = generationOf(group);
  const tap = cluster.taps.of(1);
  const [join, sync] = [tap.hold('JoinGroup'), tap.hold('SyncGroup')];
  const heartbeats: { release(): void }[] = [];
  const lost = new Promise<void>((resolve) =>
    member.connector.on('partitions:lost', () => {
      heartbeats.push(tap.hold('Heartbeat'));
      sync.release();
      resolve();
    }),
  );
  const adding = member.connector.addMessageStreams({ b: 1 });
  // SyncGroup is sent this much after the lease was last renewed, so its response leaves about this much time.
  await delay(300);
  join.release();
  await lost;
  await delay(800);
  for (const held of heartbeats) held.release();
  await adding;
  expect(member.eventsOf('session:lost')).toHaveLength(1);
  expect([member.owned.length, generationOf(group)]).toEqual([2, generation + 1]);
});

it('an eager leader that withholds a partition and rejoins as a follower keeps reading at its next check', async () => {
  await using cluster = await startCluster({ kafka: '3.9', taps: true });
  await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { a: 1, b: 3 } });
  const properties = { ...BOTH_STRATEGIES, 'metadata.max.age.ms': 200 };
  const member = await group.join({ name: 'eager', properties });
  await group.join({ properties: COOPERATIVE, topics: { b: 1 } });
  await group.settle();
  const oldId = memberIdOf(group, member);

  // The leader withholds a partition of b, because the other member must release it first.
  const response = cluster.taps.of(1).hold('SyncGroup', 'eager');
  const adding = member.connector.addMessageStreams({ b: 1 });
  await response.arrived;
  response.release(UNKNOWN_MEMBER_ID);
  // Remove the old id only after the rejoin. Otherwise the other member would take the partition back, and moving it
  // again would need one more rebalance.
  await group.until('the new member id', () => memberIdsOf(group).length === 3);
  await removeMember(group, oldId);
  await adding;
  expect(member.owned).toHaveLength(2);

  const finished = member.eventsOf('rebalance:finished').length;
  const check = await group.until('the next check', () => member.eventsOf('rebalance:finished')[finished]);
  expect(check).toMatchObject({ trigger: 'interval', changed: false });
});

describe('a member whose leader keeps assigning a topic that its filter does not select', () => {
  it.concurrent.each([
    ['dynamic', {}, 1],
    ['static', { 'group.instance.id': 'one' }, 2],
  ])('warns, and reads only its own topics (%s)', async (_, properties, generation) => {
    await using cluster = await startCluster({ kafka: '3.9', taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { a: 1, b: 1 } });
    const partitions = ['a', 'b'].map((topic) => ({ topic, partition: 0 }));
    const assignment = encodeAssignment({ partitions, userData: Buffer.alloc(0) });
    cluster.taps.of(1).rewrite('SyncGroup', (response) => ({ ...response, assignment }));
    const warnings: string[] = [];
    const logger = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
    const member = await group.join({ properties, logger, filter: { whitelist: 'a' } });
    expect(member.owned).toEqual(['a/0']);
    expect(warnings).toEqual([withKeywords('assigned b/0 … does not subscribe')]);
    expect(generationOf(group)).toBe(generation);
  });
});

describe('a member', () => {
  it.concurrent('that loses its session and rejoins the same generation repeats nothing', async () => {
    await using cluster = await startCluster({ kafka: '3.9', taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const leader = await group.join();
    const other = await group.join({ name: 'other' });
    await group.settle(leader, other);
    const generation = generationOf(group);
    const { partition = 0 } = other.connector.ownedPartitions()[0] ?? {};
    const values = numbered(4);
    const produce = (some: string[]): unknown =>
      cluster.produce(
        't',
        some.map((value) => ({ value, partition })),
      );
    produce(values.slice(0, 3));
    await other.untilReceived(3);
    cluster.taps.of(1).hold('Heartbeat', 'other').release(ILLEGAL_GENERATION);
    await waitFor(() => other.eventsOf('partitions:lost').length > 0, { description: 'the loss' });
    produce(values.slice(3));
    await untilReceived([other], values);
    expect(generationOf(group)).toBe(generation);
    expect(valuesOf([other])).toEqual(values);
  });

  it.concurrent('keeps its session if max.poll.interval.ms is below heartbeat.interval.ms', async () => {
    await using cluster = await startCluster({ kafka: '3.9', taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
    const member = await group.join({
      properties: { 'max.poll.interval.ms': 2_500, 'heartbeat.interval.ms': 3_000 },
    });
    await waitFor(
      () =>
        cluster.taps.of(1).requests('Heartbeat').length >= 2 || member.eventsOf('session:lost').length > 0,
      { description: 'two heartbeats' },
    );
    expect(member.eventsOf('session:lost')).toEqual([]);
  });

  it.concurrent('does not repeat its join while the rebalance waits for another member', async () => {
    const brokerProperties = { 'group.min.session.timeout.ms': '100' };
    await using cluster = await startCluster({ kafka: '3.9', brokerProperties, taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const tap = cluster.taps.of(1);
    cluster.produce('t', ['slow']);
    const slow = await group.join({ consume: false });
    const loop = slow.stream('t').messages();
    await loop.next();
    const starting = group.join({ name: 'waiting', properties: { 'session.timeout.ms': 700 } });
    await waitFor(() => memberIdsOf(group).length === 2, { description: 'the waiting member' });
    const joins = tap.requests('JoinGroup', 'waiting').length;
    const repeats = (): number => tap.requests('JoinGroup', 'waiting').length - joins;
    await waitFor(() => tap.requests('DescribeGroups', 'waiting').length >= 2 || repeats() > 0, {
      description: 'two session timeouts',
    });
    const repeated = repeats();
    await loop.return?.();
    await starting;
    expect(repeated).toBe(0);
  });
});
