// The members belong to the cluster "blue". Some or all of their addresses begin to lead to "green".
import type { EmbeddedCluster } from '../../../lib/testing';
import type { ServerAddress } from '../../support/cluster/clusterFiles';
import { startCluster, type EmbeddedOptions, type Started } from '../../support/cluster/startCluster';
import { numbered } from '../../support/group/embeddedGroup';
import {
  alike,
  EVERY_KIND,
  IN_ZOOKEEPER,
  joinEach,
  outcomesOf,
  stopEach,
  untilEach,
  untilValue,
} from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { GroupOffsets } from '../../support/GroupOffsets';
import { withKeywords } from '../../support/keywords';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import { waitFor } from '../../support/waitFor';
import { KINDS_OF_TIER } from '../support/kindsOfTier';
import { clusterIdOf, redirect } from '../support/replacedCluster';
import { committedTo, storedIn } from '../support/storedOffsets';
import { TAPPED } from '../support/tappedCluster';

const [BLUE, LATER, GREEN] = [numbered(10, 'blue'), numbered(4, 'later'), numbered(13, 'green')];
const BUSY = {
  'auto.commit.interval.ms': 250,
  'metadata.max.age.ms': 1_000,
  // So many members and commits in one process must not end a session on a busy machine.
  'zookeeper.session.timeout.ms': 30_000,
  'session.timeout.ms': 30_000,
};

/** The offsets of all kinds of groups, from both stores. */
function offsetsIn(cluster: EmbeddedCluster): string[] {
  const all = EVERY_KIND.flatMap((kind) => [
    committedTo(cluster, `g-${kind}`)?.offset,
    storedIn(cluster, `g-${kind}`),
  ]);
  return [...new Set(all.flatMap((offset) => (offset === undefined ? [] : [String(offset)])))];
}

/** A shutdown does not wait long for a member that is still looking for its coordinator. */
async function untilAllStored(group: TestGroup<Started>): Promise<void> {
  await group.until('the commits of all messages', () => offsetsIn(group.cluster).join() === '14');
}

/** A cluster whose topic "t" already has messages. */
async function startGreen({ topics = { t: 1 }, ...options }: EmbeddedOptions = {}): Promise<Started> {
  const green = await startCluster({ ...TAPPED, ...options, topics: { ...TAPPED.topics, ...topics } });
  green.produce('t', GREEN);
  return green;
}

function zookeeperOf(cluster: Started): ServerAddress {
  const [server] = cluster.zookeeperServers;
  if (server === undefined) throw new Error('The cluster has no ZooKeeper');
  return server;
}

/** The requests that make use of a broker. */
function usesOf({ taps }: Started): unknown[] {
  const apis = ['Fetch', 'ListOffsets', 'OffsetCommit', 'OffsetFetch', 'JoinGroup', 'Heartbeat'] as const;
  // A broker that is slow to tell its versions is probed with a heartbeat for no group.
  const isUse = (request: object): boolean => !('groupId' in request) || request.groupId !== '';
  return taps.all.flatMap((tap) =>
    apis.filter((api) => tap.requests(api).some((one) => api !== 'Heartbeat' || isUse(one))),
  );
}

describe('a broker of another cluster', () => {
  it.concurrent('is not used if bootstrap.servers leads to it', async () => {
    await using green = await startGreen();
    await using blue = await startCluster({ ...TAPPED, brokers: 2 });
    await using group = await TestGroup.on(blue, {
      topics: { t: { assignment: [[1, 2]] } },
      properties: BUSY,
    });
    await using front = await FaultProxy.to(blue.taps.of(1).proxy);
    blue.produce('t', BLUE);
    const members = await joinEach(group, EVERY_KIND, 'g', {
      properties: { 'bootstrap.servers': front.address },
    });
    await untilValue(members, 'blue9');
    redirect(front, green.taps.of(1).proxy);
    for (const { proxy } of blue.taps.all) proxy.cut();
    blue.moveLeader('t', 0, 2);
    blue.produce('t', LATER);
    expect(await outcomesOf(members, 'later3')).toEqual(alike(members, { values: [...BLUE, ...LATER] }));
    await untilAllStored(group);
    await stopEach(members);
    expect(usesOf(green)).toEqual([]);
    expect(offsetsIn(blue)).toEqual(['14']);
  });

  it.concurrent.each([
    { role: 'leader', id: 2 },
    { role: 'coordinator', id: 1 },
  ])(
    'is not used if it has taken the address of the $role, while another of ours responds',
    async ({ id }) => {
      const topics = { t: { assignment: [[2]] } };
      await using green = await startGreen({ brokers: 2, topics });
      await using blue = await startCluster({ ...TAPPED, brokers: 2 });
      await using group = await TestGroup.on(blue, { topics, properties: BUSY });
      blue.produce('t', BLUE);
      const members = await joinEach(group, id === 2 ? EVERY_KIND : ['kafka', 'coordinator'], 'g');
      await untilValue(members, 'blue9');
      const { proxy } = blue.taps.of(id);
      const own = proxy.target;
      redirect(proxy, green.taps.of(id).proxy);
      blue.produce('t', LATER);
      await group.until('several attempts of each member', () =>
        members.every((_, n) => green.taps.of(id).requests('Metadata', `member${n}`).length >= 2),
      );
      redirect(proxy, own);
      expect(await outcomesOf(members, 'later3')).toEqual(alike(members, { values: [...BLUE, ...LATER] }));
      await untilAllStored(group);
      await stopEach(members);
      expect(usesOf(green)).toEqual([]);
      expect(offsetsIn(blue)).toEqual(['14']);
    },
  );
});

describe('a cluster that is replaced', () => {
  it.concurrent.each(['0.10.2', '3.9'] as const)(
    'at the addresses of its brokers is reported, and the group joined again (%s)',
    async (kafka) => {
      await using green = await startGreen({ kafka });
      await using blue = await startCluster({ ...TAPPED, kafka });
      await using group = await TestGroup.on(blue, { topics: { t: 1 } });
      await new GroupOffsets(green.brokers, 'known-coordinator').store('t', 0, 3);
      blue.produce('t', BLUE);
      const unknown = await joinEach(group, ['coordinator'], 'g');
      const known = await joinEach(group, ['coordinator'], 'known');
      await untilValue([...unknown, ...known], 'blue9');
      const replaced = [{ from: clusterIdOf(blue), to: clusterIdOf(green) }];
      redirect(blue.taps.of(1).proxy, green.taps.of(1).proxy);
      expect(await outcomesOf(unknown, 'green12')).toEqual(
        alike(unknown, { values: [...BLUE, ...GREEN], replaced }),
      );
      expect(await outcomesOf(known, 'green12')).toEqual(
        alike(known, { values: [...BLUE, ...GREEN.slice(3)], replaced }),
      );
      for (const { logged } of [...unknown, ...known])
        expect(logged.errors).toContainEqual(withKeywords('cluster … replaced'));
      await stopEach([...unknown, ...known]);
      expect(committedOffsetsOf(green)).not.toContain(BLUE.length);
      expect(offsetsIn(green)).toEqual(['13']);
    },
  );

  it.concurrent.each([
    { brokers: 'have stopped', isRunning: false },
    { brokers: 'still run', isRunning: true },
  ])('is noticed by its id in ZooKeeper, if the old brokers $brokers', async ({ isRunning }) => {
    await using green = await startGreen();
    await using blue = await startCluster(TAPPED);
    await using group = await TestGroup.on(blue, {
      topics: { t: 1 },
      properties: { 'zookeeper.session.timeout.ms': 2_000 },
    });
    await using toZookeeper = await FaultProxy.to(zookeeperOf(blue));
    blue.produce('t', BLUE);
    const members = await joinEach(group, IN_ZOOKEEPER, 'g', { zookeeperConnect: toZookeeper.address });
    await untilValue(members, 'blue9');
    const replaced = [{ from: clusterIdOf(blue), to: clusterIdOf(green) }];
    if (!isRunning) await blue.stopBroker(1);
    redirect(toZookeeper, zookeeperOf(green));
    expect(await outcomesOf(members, 'green12')).toEqual(
      alike(members, { values: [...BLUE, ...GREEN], replaced }),
    );
    await stopEach(members);
    expect(committedOffsetsOf(green)).not.toContain(BLUE.length);
    expect(offsetsIn(green)).toEqual(['13']);
  });

  it.concurrent(
    'is read from its end with largest, although its topic has a higher transaction id than the old registration',
    async () => {
      // The nodes of the first topic use up more ids than blue's ZooKeeper ever does.
      await using green = await startGreen({ topics: { first: 100, t: 1 } });
      await using blue = await startCluster(TAPPED);
      await using group = await TestGroup.on(blue, { topics: { t: 1 } });
      await using toZookeeper = await FaultProxy.to(zookeeperOf(blue));
      const member = await group.join({
        zookeeperConnect: toZookeeper.address,
        properties: { 'auto.offset.reset': 'largest', 'zookeeper.session.timeout.ms': 2_000 },
      });
      redirect(toZookeeper, zookeeperOf(green));
      const start = await waitFor(
        () => {
          const replacedAt = member.timedEventsOf('cluster:replaced')[0]?.at ?? Infinity;
          return member.timedEventsOf('offset:reset').find(({ at }) => at > replacedAt);
        },
        { description: 'the start in the new cluster', details: () => member.log },
      );
      expect(start.payload.to).toBe(GREEN.length);
    },
  );

  it.concurrent('gets no commit of a message from the old one that was still being processed', async () => {
    await using green = await startGreen();
    await using blue = await startCluster(TAPPED);
    await using group = await TestGroup.on(blue, {
      topics: { t: 1 },
      // The commits wait for the join, which gives the message this long.
      properties: { 'rebalance.drain.timeout.ms': 200 },
    });
    blue.produce('t', BLUE);
    const members = await joinEach(group, ['coordinator'], 'g', { consume: false });
    for (const member of members) {
      for await (const { value } of member.stream()) {
        if (String(value) !== 'blue9') continue;
        redirect(blue.taps.of(1).proxy, green.taps.of(1).proxy);
        await untilEach(members, 'the event', () => member.eventsOf('cluster:replaced').length > 0);
        await Promise.allSettled([member.stream().commitOffsets(), member.connector.commitOffsets()]);
        await untilEach(members, 'the new claim', ({ owned }) => owned.length > 0);
        await member.connector.commitOffsets([{ topic: 't', partition: 0, nextOffset: BLUE.length }]);
        break;
      }
    }
    await stopEach(members);
    expect(committedOffsetsOf(green)).not.toContain(BLUE.length);
  });

  it.concurrent('is not suspected when its brokers come back at other addresses', async () => {
    await using blue = await startCluster({ ...TAPPED, brokers: 2 });
    await using group = await TestGroup.on(blue, { topics: { t: { assignment: [[2]] } } });
    blue.produce('t', BLUE);
    const members = await joinEach(group, KINDS_OF_TIER, 'g');
    await untilValue(members, 'blue9');
    await blue.stopBroker(2);
    await blue.startBroker(2, { properties: {} });
    blue.produce('t', LATER);
    expect(await outcomesOf(members, 'later3')).toEqual(alike(members, { values: [...BLUE, ...LATER] }));
  });
});

/** Every offset that was ever sent to the cluster's brokers or its ZooKeeper. */
function committedOffsetsOf(cluster: Started): number[] {
  const commits = cluster.taps.all.flatMap((tap) => tap.requests('OffsetCommit'));
  const writes = cluster.operations.filter(({ path }) => path.includes('/offsets/t/'));
  return [
    ...commits.flatMap(({ topics }) =>
      topics.flatMap(({ partitions }) => partitions.map(({ committedOffset }) => committedOffset)),
    ),
    ...writes.map(({ data }) => Number(data)),
  ];
}
