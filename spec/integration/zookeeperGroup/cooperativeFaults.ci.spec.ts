import { cluster, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { FLAWLESS } from '../../support/group/TestGroup';
import { joinTraced } from '../../support/group/tracedMember';
import { sessionOf, type LocalMember } from '../../support/members/LocalMember';
import { nextInOrder } from '../../support/order';
import { STEPS } from '../../support/orderOfRebalance';
import type { ZookeeperOp } from '../../support/proxy/zookeeperFrames';
import {
  Barrier,
  cooperativeGroup,
  expectReading,
  joinWith,
  received,
  reported,
  stored,
  type Group,
} from '../support/cooperativeMembers';
import { changes, produce, untilRebalanced } from '../support/rebalances';

const LONG_SESSION = { properties: { 'zookeeper.session.timeout.ms': 40_000 } };

useCluster({ kafka: '1.1.1' });

/** The periodic check also finds a lost node, but much too late. */
function expectNoPeriodicCheck(member: LocalMember, { at }: { readonly at: number }): void {
  const last = member.events.findLast(
    (one) => one.at < at && (one.event === 'rebalance:started' || one.event === 'rebalance:finished'),
  );
  expect(last).not.toMatchObject({ event: 'rebalance:started', payload: { trigger: 'interval' } });
}

async function untilLost(group: Group, member: LocalMember, count = 1): Promise<void> {
  const lost = await group.until('lost partitions', () => member.timedEventsOf('partitions:lost')[count - 1]);
  expectNoPeriodicCheck(member, lost);
}

function untilFailed(group: Group, member: LocalMember): Promise<{ readonly at: number }> {
  const since = nextInOrder();
  return group.until('a failed attempt', () =>
    member.timedEventsOf('rebalance:failed').find(({ at }) => at > since),
  );
}

/** As a Scala member does after its session has expired. */
async function takeOver(group: Group, partition: number): Promise<void> {
  await zookeeper.remove(group.owner(partition));
  await zookeeper.create(group.owner(partition), 'another member', { ephemeral: true });
}

describe('if an owner node of a cooperative member is deleted', () => {
  it('only that partition is lost and claimed again, each time', async () => {
    await using group = await cooperativeGroup({ partitions: 2, startAt: 0 });
    const a = await joinTraced(group, 'a');
    await expectReading(group, a, [0, 1]);
    const since = nextInOrder();

    for (const count of [1, 2]) {
      await zookeeper.remove(group.owner(1));
      await untilLost(group, a, count);
      await group.settle();
    }
    await expectReading(group, a, [0, 1]);
    expect(changes(a, since)).toEqual([1, 2].map(() => `create ${group.owner(1)}`));
    expect([reported(a, 'partitions:lost'), reported(a, 'partitions:released')]).toEqual([[[1], [1]], []]);
    expect(received(group, a)[0]).toEqual([0, 1]);
  });

  it('and taken while it has no connection, it neither reads nor commits that partition until it is free', async () => {
    await using group = await cooperativeGroup({ partitions: 2, startAt: 0 });
    const a = await joinTraced(group, 'a', LONG_SESSION);
    await expectReading(group, a, [0, 1]);
    await a.zookeeper.proxy.refuse();
    await takeOver(group, 1);
    await zookeeper.set(group.offset(1), '2');
    await a.zookeeper.proxy.accept();

    await untilLost(group, a);
    await produce(group, 2, [1]);
    await expectReading(group, a, [0]);
    await a.connector.commitOffsets();
    const at = { topic: group.topic, partition: 1, nextOffset: 1 };
    await expect(a.connector.commitOffsets([at])).rejects.toMatchObject({ code: 'NOT_OWNED' });
    expect([await stored(group), a.owned]).toEqual([[2, 2], [`${group.topic}/0`]]);

    await zookeeper.remove(group.owner(1));
    await a.untilReceived(4);
    expect(received(group, a)).toEqual([
      [0, 1],
      [0, 2],
    ]);
  });

  it('and taken while it has no connection, a commit that waits for the connection leaves that partition out', async () => {
    await using group = await cooperativeGroup({ partitions: 2, startAt: 0 });
    const a = await joinTraced(group, 'a', LONG_SESSION);
    await expectReading(group, a, [0, 1]);
    await a.zookeeper.proxy.refuse();
    await group.until('the loss of the connection', () => a.connector.state === 'suspended');
    const committed = a.connector.commitOffsets().catch(() => undefined);
    await takeOver(group, 1);
    await zookeeper.set(group.offset(1), '7');
    await a.zookeeper.proxy.accept();

    await committed;
    await untilLost(group, a);
    expect(await stored(group)).toEqual([1, 7]);
  });

  it('while its partition drains, it commits nothing for it', async () => {
    await using group = await cooperativeGroup({ partitions: 2, startAt: 0 });
    using working = new Barrier();
    const a = await group.join({ name: 'a', handle: ({ offset }) => offset === 1 && working.pass() });
    await produce(group, 3, [1]);
    await a.untilReceived(2);
    const b = group.prepare({ name: 'b' });
    const joined = b.start();
    await untilFailed(group, b);

    await zookeeper.remove(group.owner(1));
    await untilLost(group, a);
    await joined;
    await b.untilReceived(3);
    await b.connector.commitOffsets();
    working.open();
    await expectReading(group, a, [0]);
    await group.leave(a);
    expect(await stored(group)).toEqual([1, 3]);
  });

  it('while the listener runs for its new partition, it reads that one only after a new claim', async () => {
    await using group = await cooperativeGroup({ partitions: 1, startAt: 0 });
    using starting = new Barrier();
    const a = await joinWith(group, 'a', () => ({
      beforeStartingFetchers: (_, all) => (all.get(group.topic)?.has(1) ? starting.pass() : undefined),
    }));
    await group.addPartitions(2);
    await group.until('the listener', () => starting.isReached);
    await takeOver(group, 1);
    await untilLost(group, a);
    starting.open();
    await produce(group, 1, [1]);
    await expectReading(group, a, [0]);
    expect(received(group, a)).toEqual([[0], []]);

    await zookeeper.remove(group.owner(1));
    await a.untilReceived(2);
  });

  it('for a partition in progress, its work is interrupted and not that of the others', async () => {
    await using group = await cooperativeGroup({ partitions: 2, startAt: 0 });
    using working = new Barrier();
    await produce(group, 1);
    const a = await group.join({ consume: false });
    const signals: AbortSignal[][] = [[], []];
    const ended = a
      .stream()
      .forEach(({ partition }, { signal }) => signals[partition]?.push(signal) && working.pass(), {
        concurrency: 2,
      });
    await group.until('work on both', () => signals.flat().length === 2);
    await zookeeper.remove(group.owner(1));
    await untilLost(group, a);
    expect(signals.flat().map(({ aborted }) => aborted)).toEqual([false, true]);

    working.open();
    await group.until('the message again', () => signals[1]?.length === 2);
    await group.leave(a);
    await ended;
    expect([signals[0]?.length, await stored(group)]).toEqual([1, [1, 1]]);
  });

  it('while another partition drains, it stops its partition at once', async () => {
    await using group = await cooperativeGroup({ startAt: 0 });
    using working = new Barrier();
    const a = await group.join({
      name: 'a',
      topics: { [group.topic]: 2 },
      handle: ({ partition }) => partition === 3 && working.pass(),
    });
    await expectReading(group, a, [0, 3]);
    const b = group.prepare({ name: 'b' });
    const joined = b.start();
    await untilFailed(group, b);

    await zookeeper.remove(group.owner(0));
    await untilLost(group, a);
    await produce(group, 1, [0]);
    await expectReading(group, a, [1]);
    expect(received(group, a)[0]).toEqual([0]);

    working.open();
    await joined;
    await group.settle();
    await expectReading(group, a, [0, 1, 2]);
    expect(reported(a, 'partitions:lost')).toEqual([[0]]);
  });

  it.each<ZookeeperOp>(['create', 'getData'])(
    'before the response to %s of its claim, it notices',
    async (op) => {
      await using group = await cooperativeGroup({ partitions: 2, startAt: 0 });
      const [a, b] = [await joinTraced(group, 'a', LONG_SESSION), await group.join({ name: 'b' })];
      await group.settle();
      const path = op === 'create' ? group.owner(1) : group.offset(1);
      const hold = a.zookeeper.hold(
        (record) => record.op === op && record.path === path && record.error === 0,
      );
      await group.leave(b);
      await hold.held;
      await takeOver(group, 1);
      const failed = untilFailed(group, a);
      hold.release();

      expectNoPeriodicCheck(a, await failed);
      await produce(group, 1, [1]);
      await expectReading(group, a, [0]);
      expect([a.owned, received(group, a)]).toEqual([[`${group.topic}/0`], [[0], []]]);
      await zookeeper.remove(group.owner(1));
      await a.untilReceived(2);
    },
  );
});

describe('while one of its new partitions still has another owner, a cooperative member', () => {
  it('reads the others, and later that one from its first message', async () => {
    await using group = await cooperativeGroup({ partitions: 1 });
    const a = await joinTraced(group, 'a', { properties: { 'auto.offset.reset': 'largest' } });
    await zookeeper.create(group.owner(2), 'another member', { ephemeral: true });
    const since = nextInOrder();
    await group.addPartitions(3);
    await produce(group, 1, [2]);
    await expectReading(group, a, [0, 1]);
    await untilFailed(group, a);
    expect([a.connector.state, a.owned.length]).toEqual(['running', 2]);

    await zookeeper.remove(group.owner(2));
    await expectReading(group, a, [0, 1, 2]);
    expect(received(group, a)).toEqual([0, 1, 2].map(() => [0, 1]));
    const ofFree = changes(a, since).filter((change) => change.endsWith(group.owner(1)));
    expect(ofFree).toEqual([`create ${group.owner(1)}`]);
    expect(a.connector.metrics()['partitions-added-total']).toBe(3);
  });

  it("does not end a loop with until: 'end'", async () => {
    await using group = await cooperativeGroup({ partitions: 2 });
    await produce(group, 1);
    await zookeeper.mkdirp(group.paths.ownersOf(group.topic));
    await zookeeper.create(group.owner(1), 'another member', { ephemeral: true });
    const a = await group.join({ consume: false, properties: { 'rebalance.max.retries': 1 } });
    const partitions: number[] = [];
    const ended = a.stream().forEach(({ partition }) => partitions.push(partition), { until: 'end' });
    await group.until('the first message', () => partitions.length > 0);
    await untilFailed(group, a);

    await zookeeper.remove(group.owner(1));
    await ended;
    expect(partitions).toEqual([0, 1]);
  });
});

it('a cooperative member whose session expires during a drain loses all partitions, and commits none', async () => {
  await using group = await cooperativeGroup({ partitions: 2, startAt: 0 });
  using working = new Barrier();
  const a = await group.join({ name: 'a', handle: ({ partition }) => partition === 1 && working.pass() });
  await expectReading(group, a, [0]);
  await expectReading(group, a, [1]);
  const b = group.prepare({ name: 'b', consume: false });
  const joined = b.start();
  await untilFailed(group, b);

  await cluster.expireSession(sessionOf(a));
  await group.until('the loss of the session', () => a.eventsOf('session:lost').length === 1);
  working.open();
  await joined;
  await group.settle();
  expect([reported(a, 'partitions:lost').flat().sort(), await stored(group)]).toEqual([
    [0, 1],
    [0, 0],
  ]);
  await expectReading(group, a, [0]);

  // The nodes of the new session are watched, too.
  const count = reported(a, 'partitions:lost').length;
  await zookeeper.remove(group.owner(0));
  await untilLost(group, a, count + 1);
});

it.each<ZookeeperOp>(['setData', 'delete', 'create', 'exists', 'getData'])(
  'a cooperative member that loses the response to %s of a moving partition keeps the others',
  async (op) => {
    await using group = await cooperativeGroup({ partitions: 2, load: true, startAt: 0 });
    const a = await joinTraced(group, 'a', LONG_SESSION);
    await group.settle();
    const since = nextInOrder();
    const hold = a.zookeeper.hold((record) => record.op === op && record.path?.endsWith('/1') === true);
    const cut = hold.held.then(() => {
      a.zookeeper.proxy.cut();
      hold.release();
    });
    const b = await group.join({ name: 'b' });
    await group.settle();
    await group.leave(b);
    await cut;
    await group.settle();

    expect(changes(a, since).filter((change) => change.endsWith('/0'))).toEqual([]);
    expect(reported(a, 'partitions:lost')).toEqual([]);
    expect(await group.end()).toEqual(FLAWLESS);
  },
);

it('a cooperative member that loses the response to its new registration adds the topic, and nobody misses it', async () => {
  await using group = await cooperativeGroup({ topics: { orders: 2, refunds: 1 }, load: true });
  const [a, b] = [await joinTraced(group, 'a', LONG_SESSION), await joinTraced(group, 'b')];
  await group.settle();
  const since = nextInOrder();
  const hold = a.zookeeper.hold(({ op }) => op === 'recreate');
  const added = a.connector.addMessageStreams({ refunds: 1 });
  await hold.held;
  await untilRebalanced(group, b, since);
  a.zookeeper.proxy.cut();
  hold.release();

  a.consume((await added).get('refunds'));
  group.add(a, { topics: { orders: 1, refunds: 1 } });
  await group.settle();
  expect([changes(b, since), reported(a, 'partitions:released')]).toEqual([[], [[1]]]);
  expect(await group.end()).toEqual(FLAWLESS);
});

describe('a cooperative member that shuts down commits and releases everything', () => {
  it.each(['rebalance:started', ...STEPS, 'listener before the release', 'listener before the start'])(
    'at %s',
    async (moment) => {
      await using group = await cooperativeGroup({ partitions: 6, load: true });
      let isArmed = false;
      const at = (name: string): void => {
        if (isArmed && name === moment) void b.connector.shutdown();
      };
      const b = await joinWith(group, 'b', () => ({
        beforeReleasingPartitions: () => at('listener before the release'),
        beforeStartingFetchers: () => at('listener before the start'),
      }));
      b.connector.on('rebalance:started', () => at('rebalance:started'));
      b.connector.on('rebalance:step', ({ step }) => at(step));
      await group.join({ name: 'c' });
      await group.settle();

      // Of 0, 1 and 2 it keeps 2, and gets 3.
      isArmed = true;
      await group.join({ name: 'a' });
      await b.connector.closed;
      await group.leave(b);
      await group.settle();
      expect([b.logged.errors, reported(b, 'partitions:lost')]).toEqual([[], []]);
      expect(await group.end()).toEqual(FLAWLESS);
    },
  );
});
