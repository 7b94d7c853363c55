import { BrokerConnection } from '../../../lib/kafka/connection/BrokerConnection';
import { FETCH } from '../../../lib/kafka/protocol/fetch';
import { cluster, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { joinTraced, tracedMember, type TracedMember } from '../../support/group/tracedMember';
import { offsetsIn, range } from '../../support/members/readOn';
import { nextInOrder } from '../../support/order';
import {
  attemptsOf,
  namesInOrder,
  PartitionTrace,
  rebalanceTo,
  STEPS,
  stepsIn,
} from '../../support/orderOfRebalance';
import { SteadyLoad } from '../../support/produce/SteadyLoad';
import { produce } from '../support/rebalances';

/** Every fetch request that the members have sent. */
let fetches: { readonly clientId: string; readonly sentAt: number }[];

afterEach(() => {
  jest.restoreAllMocks();
});

/** Records when members send fetch requests. */
function recordFetches(): void {
  fetches = [];
  const connect = BrokerConnection.connect.bind(BrokerConnection);
  jest.spyOn(BrokerConnection, 'connect').mockImplementation(async (broker, options) => {
    const { clientId } = options;
    const connection = await connect(broker, options);
    const request = connection.request.bind(connection);
    jest.spyOn(connection, 'request').mockImplementation((asked, limits) => {
      if (asked.api === FETCH) fetches.push({ clientId, sentAt: nextInOrder() });
      return request(asked, limits);
    });
    return connection;
  });
}

/** The members together receive every message of the load exactly once. */
async function untilAllOnce(group: TestGroup, load: SteadyLoad, members: TracedMember[]): Promise<void> {
  const produced = await load.stop();
  const taken = (): number => members.reduce((sum, { messages }) => sum + messages.length, 0);
  await group.until('all produced messages', () => taken() >= produced.length);
  const names = members.flatMap(({ messages }) =>
    messages.map(({ partition, offset }) => `${partition}@${offset}`),
  );
  expect(names.sort()).toEqual(produced.map(({ partition, offset }) => `${partition}@${offset}`).sort());
  expect(members.flatMap(({ errors }) => errors)).toEqual([]);
}

/** Commits after the member has received messages of all its partitions, then waits for more of each. */
async function commitInBetween(group: TestGroup, member: TracedMember, partitions: number): Promise<void> {
  const untilAll = (since: number) =>
    group.until('messages of all partitions', () => {
      const fresh = member.messages.filter(({ at }) => at > since);
      return new Set(fresh.map(({ partition }) => partition)).size === partitions;
    });
  await untilAll(0);
  await member.connector.commitOffsets();
  await untilAll(nextInOrder());
}

/** Checks the order of all steps in which A releases partitions to B and claims the others again. */
function expectStrictOrder(group: TestGroup, a: TracedMember, b: TracedMember, half: number): void {
  const spanA = rebalanceTo(a, range(0, half));
  const spanB = rebalanceTo(b, range(half, 2 * half));
  if (spanA === undefined || spanB === undefined) throw new Error('The rebalances have not finished');
  expect(spanA.trigger).toBe('members-changed');

  // Partitions that move from A to B.
  for (const partition of range(half, 2 * half)) {
    const left = new PartitionTrace(group, a, partition, spanA);
    const taken = new PartitionTrace(group, b, partition, spanB);
    const order = {
      'commit by A confirmed': left.commit.respondedAt,
      'release by A started': left.releaseBegin.sentAt - 0.5, // it may be the same request
      'release by A requested': left.release.sentAt,
      'claim by B confirmed': taken.claim.respondedAt,
      'offset requested by B': taken.read.sentAt,
      'offset received by B': taken.read.respondedAt,
      'first message to B': b.messages.find((message) => message.partition === partition)?.at ?? -1,
    };
    expect(namesInOrder(order)).toEqual(Object.keys(order));
    expect(taken.read.data).toBe(left.commit.data);
    expect(taken.claim).toMatchObject({ data: `${b.consumerId}-0`, ephemeral: true });
  }

  // Partitions that A keeps.
  const stopped = stepsIn(a, spanA).find(({ step }) => step === 'stop-fetchers')?.at ?? -1;
  let lastRead = 0;
  for (const partition of range(0, half)) {
    const kept = new PartitionTrace(group, a, partition, spanA);
    const order = {
      'fetchers stopped': stopped,
      'commit confirmed': kept.commit.respondedAt,
      'release started': kept.releaseBegin.sentAt - 0.5,
      'release requested': kept.release.sentAt,
      'claim confirmed': kept.claim.respondedAt,
      'offset requested': kept.read.sentAt,
      'rebalance finished': spanA.to,
    };
    expect(namesInOrder(order)).toEqual(Object.keys(order));
    lastRead = Math.max(lastRead, kept.read.respondedAt);
  }

  // In between, A neither fetches nor delivers messages.
  const between = ({ at }: { readonly at: number }): boolean => at > stopped && at < lastRead;
  const fetchesOf = (member: TracedMember) =>
    fetches.filter(({ clientId }) => clientId === member.name).map(({ sentAt }) => ({ at: sentAt }));
  expect({ messages: a.messages.filter(between), fetches: fetchesOf(a).filter(between) }).toEqual({
    messages: [],
    fetches: [],
  });
  expect(fetchesOf(a).some(({ at }) => at < stopped)).toBe(true);
  // B does not fetch before it has claimed its partitions and read their offsets.
  const lastReadOfB = Math.max(
    ...range(half, 2 * half).map(
      (partition) => new PartitionTrace(group, b, partition, spanB).read.respondedAt,
    ),
  );
  expect(fetchesOf(b).filter(({ at }) => at < lastReadOfB)).toEqual([]);

  expect(stepsIn(a, spanA).map(({ step }) => step)).toEqual(STEPS);
}

function handsOverInOrder(): void {
  it('commits, releases, claims and reads offsets in this order, for partitions that move and for those that stay', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 6 });
    recordFetches();
    await using load = new SteadyLoad(cluster, group.topic, 6);
    const a = await tracedMember(group, 'a');
    await a.start();
    await commitInBetween(group, a, 6);

    const b = await tracedMember(group, 'b');
    await b.start();
    await group.until('messages of all partitions from their new owners', () => {
      const since = rebalanceTo(a, [0, 1, 2])?.to ?? Infinity;
      const fresh = a.messages.filter(({ at }) => at > since);
      return new Set([...fresh, ...b.messages].map(({ partition }) => partition)).size === 6;
    });
    expect(a.owned).toHaveLength(3);
    expectStrictOrder(group, a, b, 3);
    await untilAllOnce(group, load, [a, b]);
  });
}

describe('on Kafka 3.9.1', () => {
  useCluster({ kafka: '3.9.1' });
  describe('a rebalance', () => {
    handsOverInOrder();
  });
});

describe('on Kafka 0.8.2.2', () => {
  useCluster({ kafka: '0.8.2.2' });

  describe('a rebalance', () => {
    handsOverInOrder();

    it('releases partitions only after every commit is confirmed, however late', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 4 });
      recordFetches();
      await using load = new SteadyLoad(cluster, group.topic, 4);
      const a = await tracedMember(group, 'a', { properties: { 'zookeeper.session.timeout.ms': 30_000 } });
      await a.start();
      await commitInBetween(group, a, 4);
      a.zookeeper.delay(({ op, path }) => op === 'setData' && path === group.offset(3), 2_000);

      const b = await tracedMember(group, 'b');
      await b.start();
      await group.untilOwned(a, [0, 1]);
      await group.untilOwned(b, [2, 3]);
      await group.until('messages of B', () => new Set(b.messages.map((m) => m.partition)).size === 2);
      const [commit] = a.zookeeper
        .of('setData', group.offset(3))
        .filter(({ respondedMs, sentMs }) => respondedMs - sentMs >= 1_990);
      expect(commit).toBeDefined();
      expect(b.eventsOf('rebalance:failed').length).toBeGreaterThan(0);
      expectStrictOrder(group, a, b, 2);
      await untilAllOnce(group, load, [a, b]);
    });

    it('reports the steps of every attempt in order', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 4 });
      const a = await joinTraced(group, 'a');
      await group.untilOwned(a, [0, 1, 2, 3]);
      const b = await joinTraced(group, 'b');
      await group.untilOwned(b, [2, 3]);
      await group.untilOwned(a, [0, 1]);
      for (const attempt of [...attemptsOf(a), ...attemptsOf(b)]) {
        const wanted = { success: STEPS, nothing: [], failure: STEPS.slice(0, attempt.steps.length) };
        expect(attempt.steps).toEqual(wanted[attempt.end]);
      }
      for (const member of [a, b]) {
        expect(attemptsOf(member)).toContainEqual({ end: 'success', steps: STEPS });
      }
    });

    it('delivers nothing below the stored offset of a gained partition while the application keeps pausing and resuming', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 1, startAt: 500 });
      await produce(group, 500);
      const a = await joinTraced(group, 'a');
      const b = await joinTraced(group, 'b');
      const toggle = (): void => {
        const owned = b.connector.ownedPartitions();
        b.stream().pause();
        b.connector.pause(owned);
        b.connector.resume(owned);
        b.stream().resume();
      };
      // Leaves time for a fetch between the claim and the offset.
      b.zookeeper.delay(({ op, path }) => op === 'getData' && path === group.offset(0), 200);
      b.connector.on('rebalance:step', toggle);
      const toggling = setInterval(toggle, 5);
      try {
        await a.stop();
        await produce(group, 3);
        await b.untilReceived(3);
      } finally {
        clearInterval(toggling);
      }
      expect(offsetsIn(b.messages, 0)).toEqual([500, 501, 502]);
    });

    it('also commits initial positions, so that the next owner delivers no older messages', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 4 });
      await produce(group, 5);
      const properties = { 'auto.offset.reset': 'largest' } as const;
      const a = await joinTraced(group, 'a', { properties });
      await group.until('the positions of A', () => a.eventsOf('offset:reset').length === 4);
      const b = await joinTraced(group, 'b', { properties });
      await group.untilOwned(b, [2, 3]);
      await group.untilOwned(a, [0, 1]);
      for (const partition of group.partitions) {
        expect((await zookeeper.get(group.offset(partition)))?.data?.toString()).toBe('5');
      }
      await produce(group, 5);
      await group.until('the new messages', () => a.messages.length + b.messages.length === 20);
      for (const partition of [0, 1]) expect(offsetsIn(a.messages, partition)).toEqual(range(5, 10));
      for (const partition of [2, 3]) expect(offsetsIn(b.messages, partition)).toEqual(range(5, 10));
    });

    it('caused by a shutdown resumes at the committed offsets, and the leaving member commits, releases and ends its session in that order', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 4 });
      const a = await joinTraced(group, 'a');
      const b = await joinTraced(group, 'b');
      await group.untilOwned(a, [0, 1]);
      await group.untilOwned(b, [2, 3]);
      await using load = new SteadyLoad(cluster, group.topic, 4);
      await commitInBetween(group, a, 2);
      const from = nextInOrder();
      await a.stop();
      const to = nextInOrder();
      await group.untilOwned(b, [0, 1, 2, 3]);
      const spanB = rebalanceTo(b, [0, 1, 2, 3]);
      if (spanB === undefined) throw new Error('B has not claimed the partitions');
      const [end, ...more] = a.zookeeper.records.filter(({ op }) => op === 'closeSession');
      expect(more).toEqual([]);
      for (const partition of [0, 1]) {
        const left = new PartitionTrace(group, a, partition, { from, to });
        const taken = new PartitionTrace(group, b, partition, spanB);
        const releases = {
          'commit confirmed': left.commit.respondedAt,
          'release requested': left.release.sentAt,
          'release confirmed': left.release.respondedAt,
          'end of session requested': end?.sentAt ?? -1,
        };
        expect(namesInOrder(releases)).toEqual(Object.keys(releases));
        const takeOver = {
          'release requested': left.release.sentAt,
          'claim by B confirmed': taken.claim.respondedAt,
          'offset requested by B': taken.read.sentAt,
        };
        expect(namesInOrder(takeOver)).toEqual(Object.keys(takeOver));
        expect(taken.read.data).toBe(left.commit.data);
      }
      await untilAllOnce(group, load, [a, b]);
    });
  });
});
