import { encodeRegistration } from '../../../lib/group/zookeeper/registration';
import { cluster, producer, useCluster, zookeeper } from '../../support/cluster/useCluster';
import type { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { TestGroup } from '../../support/group/TestGroup';
import { joinTraced, tracedMember, type TracedMember } from '../../support/group/tracedMember';
import { sessionOf } from '../../support/members/LocalMember';
import { nextInOrder } from '../../support/order';
import { SteadyLoad } from '../../support/produce/SteadyLoad';
import { NO_NODE, NODE_EXISTS } from '../../support/proxy/zookeeperFrames';
import type { ZookeeperRecord } from '../../support/proxy/ZookeeperTap';
import { BUSY_MS, withDeadline } from '../../support/waitFor';
import { untilRebalanced } from '../support/rebalances';

/** Longer than any wait of these specs, so nothing that they observe happens because this pause has ended. */
const LONG_BACKOFF = { 'rebalance.backoff.ms': 3_600_000, 'rebalance.max.retries': 1 } as const;

/** Another session, whose ephemeral nodes block claims. */
let foreign: ZookeeperAdmin;

useCluster({ kafka: '0.8.2.2' });

beforeEach(async () => {
  foreign = await cluster.zookeeper();
});

afterEach(async () => {
  await foreign.close();
});

/** Creates an owner node in the other session. */
async function occupy(group: TestGroup, partition: number, data = `${group.name}_foreign-0`): Promise<void> {
  await zookeeper.mkdirp(group.paths.ownersOf(group.topic));
  await foreign.create(group.owner(partition), data, { ephemeral: true });
}

/** The data of each owner node of the topic, by partition. */
async function ownersOf(group: TestGroup, topic = group.topic): Promise<Record<string, string>> {
  const tree = await zookeeper.tree(group.paths.ownersOf(topic));
  const prefix = `${group.paths.ownersOf(topic)}/`;
  return Object.fromEntries(
    [...tree]
      .filter(([path]) => path.startsWith(prefix))
      .map(([path, data]) => [path.slice(prefix.length), data]),
  );
}

function failures(member: TracedMember) {
  return member.timedEventsOf('rebalance:failed').map(({ at, atMs, payload }) => ({ at, atMs, ...payload }));
}

/** From the first failed attempt to the next one. The periodic check would end the pause after 30 s. */
function firstPauseMs(member: TracedMember): number {
  const [failed] = failures(member);
  const next = member.timedEventsOf('rebalance:started').find(({ payload }) => payload.attempt === 2);
  return (next?.atMs ?? Infinity) - (failed?.atMs ?? 0);
}

/** Owner nodes that the member had created and not removed, by the responses received before `at`. */
function standing(member: TracedMember, group: TestGroup, at: number): number {
  const done = (op: ZookeeperRecord['op']): number =>
    member.zookeeper.records.filter(
      (one) =>
        one.op === op &&
        one.error === 0 &&
        one.respondedAt < at &&
        one.path?.startsWith(`${group.paths.ownersOf(group.topic)}/`),
    ).length;
  return done('create') - done('delete');
}

describe('an owner node of another session', () => {
  it('delays the first rebalance, which is retried until it succeeds and keeps no claims between attempts', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 3 });
    await occupy(group, 1);
    const properties = { 'rebalance.backoff.ms': 150, 'rebalance.max.retries': 3 } as const;
    const a = await tracedMember(group, 'a', { properties });
    await a.start();
    expect(failures(a).length).toBe(3);
    expect(a.connector.state).toBe('rebalancing');
    await group.until('attempts beyond rebalance.max.retries', () => failures(a).length >= 5);

    const failed = failures(a).slice(0, 5);
    expect(failed.map(({ attempt }) => attempt)).toEqual([1, 2, 3, 4, 5]);
    // Jitter shortens the pauses after the first three by up to a fifth.
    for (const [n, [minMs = 0, maxMs = minMs]] of [[150], [150], [150], [240, 300], [480, 600]].entries()) {
      expect(failed[n]?.retryInMs).toBeGreaterThanOrEqual(minMs);
      expect(failed[n]?.retryInMs).toBeLessThanOrEqual(maxMs);
    }
    for (const { error } of failed) {
      expect(error).toMatchObject({ code: 'REBALANCE_FAILED', context: { path: group.owner(1) } });
    }
    expect(failed.map(({ at }) => standing(a, group, at))).toEqual([0, 0, 0, 0, 0]);
    expect(a.zookeeper.of('create', group.owner(0)).length).toBeGreaterThanOrEqual(5);
    expect(a.owned).toEqual([]);

    await producer.send(group.topic, 1, [{ value: 'first' }]);
    await foreign.close();
    await group.untilOwned(a, [0, 1, 2]);
    await group.until('the message', () => a.messages.length === 1);
    foreign = await cluster.zookeeper();
  });

  it('delays the next attempt by the reported pause if nothing changes', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    await occupy(group, 1);
    const properties = { 'rebalance.backoff.ms': 400, 'rebalance.max.retries': 3 } as const;
    const a = await joinTraced(group, 'a', { properties });
    const failed = failures(a).slice(0, 2);
    const pauses = failed.map(({ atMs, attempt }) => {
      const next = a
        .timedEventsOf('rebalance:started')
        .find(({ payload }) => payload.attempt === attempt + 1);
      return (next?.atMs ?? 0) - atMs;
    });
    // Timers may be a millisecond early.
    expect(pauses.map((ms) => ms >= 398)).toEqual([true, true]);
  });

  it('shortens only the pause after the claim that it blocked', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    await occupy(group, 1);
    const properties = { 'rebalance.backoff.ms': 400, 'rebalance.max.retries': 1 } as const;
    const a = await joinTraced(group, 'a', { properties });
    const bad = group.paths.id(`${group.name}_bad`);
    await zookeeper.create(bad, '{"version":1');
    await foreign.remove(group.owner(1));
    const malformed = () => failures(a).filter(({ error }) => error.code === 'REGISTRATION_INVALID');
    await group.until('two attempts with the malformed registration', () => malformed().length >= 3);
    const [, first, second] = malformed();
    expect((second?.atMs ?? 0) - (first?.atMs ?? 0)).toBeGreaterThanOrEqual(398);
    await zookeeper.remove(bad);
    await group.untilOwned(a, [0, 1]);
  });

  it('is watched: when it is removed, its partition is claimed immediately, not after the pause', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    await occupy(group, 1);
    const a = await joinTraced(group, 'a', { properties: LONG_BACKOFF });
    await group.until('a watch on the owner node', () =>
      a.zookeeper.of('exists', group.owner(1)).some(({ watch, error }) => watch && error === 0),
    );
    await foreign.remove(group.owner(1));
    await group.untilOwned(a, [0, 1]);
    expect(failures(a).length).toBe(1);
    expect(firstPauseMs(a)).toBeLessThan(BUSY_MS);
  });

  it('is checked before the pause, which is skipped if the node is already gone', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    await occupy(group, 1);
    const a = await tracedMember(group, 'a', { properties: LONG_BACKOFF });
    const hold = a.zookeeper.hold(({ op, path }) => op === 'getData' && path === group.owner(1));
    const starting = a.start();
    await hold.held;
    await foreign.remove(group.owner(1));
    hold.release();
    await starting;
    await group.untilOwned(a, [0, 1]);
    expect(failures(a).length).toBe(1);
    expect(firstPauseMs(a)).toBeLessThan(BUSY_MS);
  });

  it('does not fail the attempt if it is removed while the member checks it: the claim is repeated immediately', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    await occupy(group, 1);
    const a = await tracedMember(group, 'a', { properties: LONG_BACKOFF });
    const hold = a.zookeeper.hold(
      ({ op, path, error }) => op === 'create' && path === group.owner(1) && error === NODE_EXISTS,
    );
    const starting = a.start();
    await hold.held;
    await foreign.remove(group.owner(1));
    hold.release();
    await starting;
    expect(a.owned).toHaveLength(2);
    expect(failures(a)).toEqual([]);
  });

  it('does not count as the member’s claim even with the same thread id: it belongs to an earlier session and will expire', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    const a = await tracedMember(group, 'a', { properties: { 'rebalance.backoff.ms': 100 } });
    await occupy(group, 1, `${a.consumerId}-0`);
    const starting = a.start();
    await group.until('the end of the attempt', () =>
      a.events.some(({ event }) => event === 'rebalance:failed' || event === 'rebalance:finished'),
    );
    await foreign.close();
    foreign = await cluster.zookeeper();
    await starting;
    await group.untilOwned(a, [0, 1]);
    expect((await zookeeper.get(group.owner(1)))?.ephemeralOwner).toBe(sessionOf(a));
    expect(failures(a).length).toBeGreaterThan(0);
  });
});

describe('the owner nodes of a member that shuts down', () => {
  it('may already be gone', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 3 });
    const a = await joinTraced(group, 'a');
    await zookeeper.remove(group.owner(1));
    await a.stop();
    await expect(a.connector.closed).resolves.toBeUndefined();
    expect(await ownersOf(group)).toEqual({});
    expect(await zookeeper.children(group.paths.ids)).toEqual([]);
    expect(a.zookeeper.of('delete', group.owner(1))).toEqual([]);
  });

  it.each(['different data', 'the same data'])(
    'are not removed if they now belong to another session, with %s',
    async (text) => {
      await using group = await TestGroup.on(cluster, { partitions: 3 });
      const a = await joinTraced(group, 'a');
      const data = text === 'the same data' ? `${a.consumerId}-0` : `${group.name}_foreign-0`;
      await zookeeper.remove(group.owner(1));
      await occupy(group, 1, data);
      await a.stop();
      expect(await ownersOf(group)).toEqual({ 1: data });
      expect((await zookeeper.get(group.owner(1)))?.ephemeralOwner).toBe(foreign.sessionId);
    },
  );
});

describe('a connection that breaks', () => {
  it('before the response to a claim has no effect: the member recognizes its own node', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    const a = await tracedMember(group, 'a', { properties: LONG_BACKOFF });
    const hold = a.zookeeper.hold(
      ({ op, path, error }) => op === 'create' && path === group.owner(1) && error === 0,
    );
    const starting = a.start();
    await hold.held;
    a.zookeeper.proxy.cut();
    hold.release();
    await starting;
    await group.untilOwned(a, [0, 1]);
    expect(failures(a)).toEqual([]);
    expect((await zookeeper.get(group.owner(1)))?.ephemeralOwner).toBe(sessionOf(a));
    expect(a.zookeeper.of('create', group.owner(1)).filter(({ error }) => error === 0)).toHaveLength(1);
    expect(a.zookeeper.of('delete', group.owner(1))).toEqual([]);
  });

  it('before the response to a release does not remove the node of the next owner', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    const a = await joinTraced(group, 'a');
    const hold = a.zookeeper.hold(({ op, path }) => op === 'delete' && path === group.owner(1));
    const b = await joinTraced(group, 'b');
    await hold.held;
    await group.untilOwned(b, [1]);
    a.zookeeper.proxy.cut();
    hold.release();
    await group.untilOwned(a, [0]);
    expect((await zookeeper.get(group.owner(1)))?.ephemeralOwner).toBe(sessionOf(b));
    expect(a.zookeeper.of('delete', group.owner(1))).toHaveLength(1);
    expect(b.eventsOf('partitions:released')).toEqual([]);
  });
});

describe('the registrations of other members', () => {
  it('count only for their topics', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    const other = `${group.topic}-other`;
    await cluster.createTopic(other, { partitions: 2 });
    const a = await tracedMember(group, 'a', { topics: { [group.topic]: 1 } });
    const b = await tracedMember(group, 'b', { topics: { [other]: 1 } });
    await Promise.all([a.start(), b.start()]);
    await group.untilOwned(a, [0, 1]);
    await group.until('b to own its topic', () => b.owned.join(' ') === `${other}/0 ${other}/1`);

    const c = await joinTraced(group, 'c', { topics: { [group.topic]: 1, [other]: 1 } });
    // In string order, "-" comes before "/".
    await group.until('c to own its share', () => c.owned.join(' ') === `${other}/1 ${group.topic}/1`);
    await group.untilOwned(a, [0]);
    expect(await ownersOf(group)).toEqual({ 0: `${a.consumerId}-0`, 1: `${c.consumerId}-0` });
    expect(await ownersOf(group, other)).toEqual({ 0: `${b.consumerId}-0`, 1: `${c.consumerId}-0` });
  });

  it('are left out if they vanish between the listing and the reading, without a failed attempt or a release', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    const a = await joinTraced(group, 'a');
    const other = group.paths.id(`${group.name}_z`);
    const listing = a.zookeeper.hold(({ op, path }) => op === 'getChildren' && path === group.paths.ids);
    const subscription = new Map([[group.topic, 1]]);
    await zookeeper.create(other, encodeRegistration({ subscription, pattern: 'static', timestampMs: 0 }));
    await listing.held;
    await zookeeper.remove(other);
    const since = nextInOrder();
    listing.release();
    const { payload } = await untilRebalanced(group, a, since);
    expect(a.zookeeper.of('getData', other)).toMatchObject([{ error: NO_NODE }]);
    expect(payload).toMatchObject({ changed: false, owned: { length: 2 } });
    expect(failures(a)).toEqual([]);
  });

  it('do not stop consumption when malformed: the error is reported, and a rebalance follows when they are removed', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    const a = await joinTraced(group, 'a', { properties: LONG_BACKOFF });
    const since = nextInOrder();
    const bad = group.paths.id(`${group.name}_bad`);
    await zookeeper.create(bad, '{"version":1');
    await group.until('the error', () => failures(a).length > 0);
    for (const { error } of failures(a)) {
      expect(error).toMatchObject({ code: 'REGISTRATION_INVALID', context: { path: bad } });
    }
    await producer.send(group.topic, 0, [{ value: 'still' }]);
    await group.until('the message', () => a.messages.length === 1);
    expect(a.owned).toHaveLength(2);
    expect(a.timedEventsOf('rebalance:step').filter(({ at }) => at > since)).toEqual([]);

    await zookeeper.remove(bad);
    await group.until('a rebalance', () =>
      a.timedEventsOf('rebalance:finished').some(({ at }) => at > since),
    );
    const b = await joinTraced(group, 'b');
    await group.untilOwned(a, [0]);
    await group.untilOwned(b, [1]);
  });

  it('let ten members that start at once share twelve partitions, each with one owner', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 12 });
    await using load = new SteadyLoad(cluster, group.topic, 12);
    const members = await Promise.all(Array.from({ length: 10 }, (_, n) => tracedMember(group, `m${n}`)));
    await Promise.all(members.map((member) => member.start()));
    // The range assignor with 12 partitions and 10 threads gives one more to each of the first two.
    const share = (n: number): number[] => (n < 2 ? [2 * n, 2 * n + 1] : [n + 2]);
    for (const [n, member] of members.entries()) await group.untilOwned(member, share(n));
    const wanted = members.flatMap(({ consumerId }, n) =>
      share(n).map((p) => [p, `${consumerId}-0`] as const),
    );
    expect(await ownersOf(group)).toEqual(Object.fromEntries(wanted));

    await group.until('messages of each member', () => members.every(({ messages }) => messages.length > 0));
    const produced = await load.stop();
    const taken = () => members.flatMap(({ messages }) => messages);
    await group.until('all messages', () => taken().length >= produced.length);
    const names = (all: readonly { partition: number; offset: number }[]): string[] =>
      all.map(({ partition, offset }) => `${partition}@${offset}`).sort();
    expect(names(taken())).toEqual(names(produced));
  });
});

describe('a member’s registration', () => {
  function occupyId(group: TestGroup, member: TracedMember): Promise<void> {
    const subscription = new Map([[group.topic, 1]]);
    const data = encodeRegistration({ subscription, pattern: 'static', timestampMs: 0 });
    return zookeeper
      .mkdirp(group.paths.ids)
      .then(() => foreign.create(group.paths.id(member.consumerId), data, { ephemeral: true }));
  }

  const refused = (group: TestGroup, member: TracedMember): ZookeeperRecord[] =>
    member.zookeeper
      .of('create', group.paths.id(member.consumerId))
      .filter(({ error }) => error === NODE_EXISTS);

  it('waits for the node of the previous process to expire after a crash and restart', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    const a = await tracedMember(group, 'a');
    await occupyId(group, a);
    const starting = a.start();
    await group.until('two tries', () => refused(group, a).length >= 2);
    expect(await ownersOf(group)).toEqual({});
    await foreign.close();
    foreign = await cluster.zookeeper();
    await starting;
    await group.untilOwned(a, [0, 1]);
    expect((await zookeeper.get(group.paths.id(a.consumerId)))?.ephemeralOwner).toBe(sessionOf(a));
  });

  it('fails if another member keeps using the id, and can be retried later', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    const a = await tracedMember(group, 'a', { properties: { 'zookeeper.session.timeout.ms': 2_000 } });
    await occupyId(group, a);
    await expect(withDeadline(a.start(), 20_000, 'the rejection')).rejects.toMatchObject({
      code: 'CONSUMER_ID_IN_USE',
      retriable: true,
      context: { path: group.paths.id(a.consumerId) },
    });
    expect(a.connector.state).toBe('idle');
    expect((await zookeeper.get(group.paths.id(a.consumerId)))?.ephemeralOwner).toBe(foreign.sessionId);
    expect(a.zookeeper.records.at(-1)?.op).toBe('closeSession');

    await foreign.remove(group.paths.id(a.consumerId));
    await a.start();
    await group.untilOwned(a, [0, 1]);
  });

  it('is created again when it is removed, with a full rebalance', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    const a = await joinTraced(group, 'a');
    const since = nextInOrder();
    await zookeeper.remove(group.paths.id(a.consumerId));
    const finished = await group.until('a rebalance', () =>
      a.timedEventsOf('rebalance:finished').find(({ at }) => at > since),
    );
    expect(finished.payload).toMatchObject({ changed: true, owned: { length: 2 } });
    expect((await zookeeper.get(group.paths.id(a.consumerId)))?.ephemeralOwner).toBe(sessionOf(a));
  });
});
