import { cluster, useCluster, zookeeper } from '../../support/cluster/useCluster';
import type { Strategy } from '../../support/group/assignments';
import { FLAWLESS } from '../../support/group/TestGroup';
import { joinTraced } from '../../support/group/tracedMember';
import type { LocalMember } from '../../support/members/LocalMember';
import { offsetsIn, range } from '../../support/members/readOn';
import { nextInOrder } from '../../support/order';
import { namesInOrder, PartitionTrace } from '../../support/orderOfRebalance';
import {
  Barrier,
  cooperativeGroup,
  expectReading,
  numbersOf,
  received,
  reported,
  stored,
} from '../support/cooperativeMembers';
import { changes, produce, untilRebalanced } from '../support/rebalances';

const KAFKA = '1.1.1';

useCluster({ kafka: KAFKA, taps: { clients: 'member' } });

/** What each rebalance that changed something has reported. */
function movesOf(member: LocalMember): Record<'added' | 'removed' | 'kept', number[]>[] {
  return member
    .eventsOf('rebalance:finished')
    .filter(({ changed }) => changed)
    .map(({ added, removed, kept }) => ({
      added: numbersOf(added),
      removed: numbersOf(removed),
      kept: numbersOf(kept),
    }));
}

describe('a partition that stays with a cooperative member', () => {
  it('keeps its position, pause, fetched messages and connection', async () => {
    await using group = await cooperativeGroup();
    const { topic } = group;
    await produce(group, 20);
    const a = await group.join({ name: 'a', consume: false, properties: { 'client.id': 'member-a' } });
    const fetchedFrom = (partition: number): number[] =>
      cluster.taps
        .of(1)
        .requests('Fetch', 'member-a')
        .flatMap(({ topics }) => topics.flatMap(({ partitions }) => partitions))
        .flatMap((fetched) => (fetched.partition === partition ? [fetched.fetchOffset] : []));
    await group.until('the first fetch', () =>
      a.connector.ownedPartitions().every(({ highWatermark }) => highWatermark === 20),
    );
    a.connector.pause([1, 2, 3].map((partition) => ({ topic, partition })));
    const ending = new AbortController();
    const loop = a.stream().messages({ signal: ending.signal });
    for (let count = 0; count < 5; count += 1) await loop.next();

    const b = await group.join({ name: 'b', consume: false });
    await group.leave(b);
    await group.untilOwned(a, [0, 1, 2, 3]);
    expect(a.connector.ownedPartitions()[1]).toMatchObject({ partition: 1, nextOffset: 0, paused: true });

    ending.abort();
    await loop.next();
    a.connector.resume([{ topic }]);
    a.consume();
    await expectReading(group, a, [0, 1, 2, 3]);
    expect(received(group, a)).toEqual([range(5, 21), range(0, 21), range(0, 21), range(0, 21)]);
    const firstFetches = group.partitions.map((n) => fetchedFrom(n).filter((offset) => offset < 20));
    expect(firstFetches).toEqual([[0], [0], [0, 0], [0, 0]]);
    expect(cluster.taps.of(1).fetchersOf('member-a', 'all')).toHaveLength(1);
  });

  it('causes no writes, while one that moves is drained, committed, released, claimed and read in this order', async () => {
    await using group = await cooperativeGroup({ partitions: 6, startAt: 0 });
    const [a] = [await joinTraced(group, 'a'), await group.join({ name: 'b' })];
    await group.settle();
    await expectReading(group, a, [0, 1, 2]);

    // Partition 2 goes from a to b; the newcomer's come from b.
    const from = nextInOrder();
    const c = await group.join({ name: 'c' });
    await group.settle();
    expect(changes(a, from)).toEqual([`setData ${group.offset(2)}`, `delete ${group.owner(2)}`]);

    const back = nextInOrder();
    await group.leave(c);
    await group.settle();
    await expectReading(group, a, [2]);
    expect(new Set(changes(a, back))).toEqual(new Set([`create ${group.owner(2)}`]));

    const left = new PartitionTrace(group, a, 2, { from, to: back });
    const taken = new PartitionTrace(group, a, 2, { from: back, to: Infinity });
    const stopped = a.timedEventsOf('rebalance:step').find(({ at }) => at > from && at < left.commit.sentAt);
    const order = {
      stopped: stopped?.payload.step === 'stop-fetchers' ? stopped.at : Infinity,
      'commit confirmed': left.commit.respondedAt,
      'release requested': left.release.sentAt,
      'claim confirmed': taken.claim.respondedAt,
      'offset requested': taken.read.sentAt,
      'offset received': taken.read.respondedAt,
      'next message': a.messages.findLast(({ partition }) => partition === 2)?.at ?? -1,
    };
    expect(namesInOrder(order)).toEqual(Object.keys(order));
    expect(offsetsIn(a.messages, 2)).toEqual([0, 1]);
  });

  it('is read on while the commit of one that moves has no response, which keeps its owner node', async () => {
    await using group = await cooperativeGroup({ partitions: 2, startAt: 0 });
    const a = await joinTraced(group, 'a', { properties: { 'zookeeper.session.timeout.ms': 40_000 } });
    await expectReading(group, a, [0, 1]);
    const hold = a.zookeeper.hold(({ op, path }) => op === 'setData' && path === group.offset(1));
    const joined = group.join({ name: 'b' });
    await hold.held;
    await produce(group, 1, [1]);
    await expectReading(group, a, [0]);
    expect(String((await zookeeper.get(group.owner(1)))?.data)).toBe(`${a.consumerId}-0`);

    hold.release();
    const b = await joined;
    await b.untilReceived(1);
    expect([received(group, a), received(group, b)]).toEqual([
      [[0, 1], [0]],
      [[], [1]],
    ]);
  });

  it('is read on when partitions are added, which begin at their first message', async () => {
    await using group = await cooperativeGroup({
      partitions: 2,
      properties: { 'auto.offset.reset': 'largest' },
    });
    const a = await group.join();
    await group.until('the first offsets', async () => (await stored(group)).join() === '0,0');
    await group.addPartitions(3);
    await expectReading(group, a, [0, 1, 2]);
    expect(movesOf(a).at(-1)).toEqual({ added: [2], removed: [], kept: [0, 1] });
    expect(reported(a, 'partitions:released')).toEqual([]);
  });
});

it.each([true, false])(
  'a partition that changes its thread waits for its old stream, and repeats nothing (auto.commit.enable=%s)',
  async (isAutomatic) => {
    await using group = await cooperativeGroup({ partitions: 3, startAt: 0 });
    using working = new Barrier();
    // The threads have 0 and 1, and 2. Beside b they have 0, and 1.
    const a = await group.join({
      name: 'a',
      topics: { [group.topic]: 2 },
      properties: { 'auto.commit.enable': isAutomatic },
      handle: ({ partition, offset }) => partition === 1 && offset === 1 && working.pass(),
    });
    await produce(group, 4, [1]);
    await a.untilReceived(2);
    const b = group.prepare({ name: 'b' });
    const joined = b.start();
    await group.until('a failed claim', () => b.eventsOf('rebalance:failed').length > 0);
    expect(a.messages).toHaveLength(2);

    working.open();
    await joined;
    await group.settle();
    await a.untilReceived(4);
    const deliveries = a.messages.map(({ threadId, offset }) => `${offset} to ${threadId.slice(-1)}`);
    expect(deliveries).toEqual(['0 to 0', '1 to 0', '2 to 1', '3 to 1']);
    expect(movesOf(a).at(-1)).toEqual({ added: [1], removed: [1, 2], kept: [0] });
  },
);

it('a cooperative member follows a group that changes again while it drains', async () => {
  await using group = await cooperativeGroup({ partitions: 6, load: true });
  using working = new Barrier();
  // Its threads have three partitions each, then two, and in the end one.
  const a = await group.join({
    name: 'a',
    topics: { [group.topic]: 2 },
    handle: ({ partition }) => partition === 5 && working.pass(),
  });
  await group.until('work on the last partition', () => working.isReached);
  const b = group.prepare({ name: 'b' });
  const joined = [b.start()];
  await group.until('a failed claim', () => b.eventsOf('rebalance:failed').length > 0);
  const c = group.prepare({ name: 'c', topics: { [group.topic]: 3 } });
  joined.push(c.start());
  await group.until('a failed claim', () => c.eventsOf('rebalance:failed').length > 0);

  working.open();
  await Promise.all(joined);
  await group.settle();
  expect(reported(a, 'partitions:released').flat()).not.toContain(0);
  expect(await group.end()).toEqual(FLAWLESS);
});

it('events and metrics tell what has moved and what has stayed', async () => {
  await using group = await cooperativeGroup();
  const a = await joinTraced(group, 'a');
  const states = new Set<string>();
  a.connector.on('rebalance:step', () => states.add(a.connector.state));
  const b = await group.join({ name: 'b', properties: { 'rebalance.protocol': 'eager' } });
  await group.settle();
  await group.leave(b);
  await group.settle();

  expect(movesOf(a)).toEqual([
    { added: [0, 1, 2, 3], removed: [], kept: [] },
    { added: [], removed: [2, 3], kept: [0, 1] },
    { added: [2, 3], removed: [], kept: [0, 1] },
  ]);
  expect(movesOf(b)).toEqual([{ added: [2, 3], removed: [], kept: [] }]);
  expect(a.connector.metrics()).toMatchObject({
    'partitions-added-total': 6,
    'partitions-removed-total': 2,
    'partitions-kept-total': 4,
  });
  expect([reported(a, 'partitions:released'), reported(a, 'partitions:lost')]).toEqual([[[2, 3]], []]);
  expect([...states]).toEqual(['running']);

  // A reader of another topic moves nothing.
  const since = nextInOrder();
  await cluster.createTopic(`${group.topic}-other`);
  await group.join({ topics: { [`${group.topic}-other`]: 1 } });
  const { payload } = await untilRebalanced(group, a, since);
  expect(payload).toMatchObject({ changed: false, added: [], removed: [] });
  expect(changes(a, since)).toEqual([]);
});

it.each<[string, Strategy]>([
  ['range', 'range'],
  ['roundrobin', { textOrder: '0.8' }],
])(
  'cooperative and eager members with several threads lose and repeat nothing with %s',
  async (_, strategy) => {
    const [left, right] = [`left-${typeof strategy}`, `right-${typeof strategy}`];
    await using group = await cooperativeGroup({ strategy, topics: { [left]: 7, [right]: 4 }, load: true });
    const join = (name: string, streams: number, protocol: 'eager' | 'cooperative'): Promise<LocalMember> =>
      group.join({
        name,
        topics: { [left]: streams, [right]: 1 },
        properties: { 'rebalance.protocol': protocol, 'rebalance.backoff.ms': 100 },
      });
    const first = await join('c', 3, 'cooperative');
    await group.settle();
    const [eager, second] = await Promise.all([join('d', 2, 'eager'), join('a', 2, 'cooperative')]);
    await group.settle();
    await Promise.all([group.leave(second), join('b', 1, 'eager'), join('e', 1, 'cooperative')]);
    await group.settle();
    await group.leave(eager);
    await group.settle();

    expect(await group.end()).toEqual(FLAWLESS);
    await group.untilStored();
    expect(reported(first, 'partitions:lost')).toEqual([]);
  },
);
