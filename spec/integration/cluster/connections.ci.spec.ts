import { startCluster, type Started } from '../../support/cluster/startCluster';
import {
  alike,
  BOTH_MEMBERSHIPS,
  EVERY_KIND,
  joinAs,
  outcomesOf,
  untilValue,
  WITH_OFFSETS_IN_KAFKA,
  type Kind,
} from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { KINDS_OF_TIER } from '../support/kindsOfTier';
import { TAPPED } from '../support/tappedCluster';

const MAX_BESIDES_FETCHER = 3;
/** One for heartbeats. */
const MORE: Partial<Record<Kind, number>> = { 'cooperative-sticky': 1 };
const OF_FETCHERS = new Set<string | undefined>(['ListOffsets', 'OffsetForLeaderEpoch', 'Fetch']);
const OFTEN = { 'metadata.max.age.ms': 1_000, 'auto.commit.interval.ms': 50 };
/** A request that waits behind a held one then waits for longer than the spec. */
const PATIENT = { ...OFTEN, 'socket.timeout.ms': 600_000 };
const SPREAD = { t: { assignment: [[1], [2]] } };

/** How many connections each broker has accepted so far. */
function acceptedBy({ taps }: Started): number[] {
  return taps.all.map(({ proxy }) => proxy.acceptedAtMs.length);
}

/** Resolves after this many more of what is counted. */
async function untilMore(group: TestGroup, more: number, count: () => number): Promise<void> {
  const wanted = count() + more;
  await group.until(`${more} more requests`, () => count() >= wanted);
}

function produceToBoth(cluster: Started, value: string): void {
  cluster.produce(
    't',
    [0, 1].map((partition) => ({ value, partition })),
  );
}

describe.each(['0.10.2', '3.9'] as const)('a member on Kafka %s', (kafka) => {
  it.concurrent.each(EVERY_KIND)(
    'needs few connections, and no new one in a steady state (%s)',
    async (kind) => {
      await using cluster = await startCluster({ ...TAPPED, kafka, brokers: 2 });
      await using group = await TestGroup.on(cluster, { topics: SPREAD, properties: OFTEN });
      const member = await joinAs(group, kind, 'g');
      produceToBoth(cluster, 'first');
      await member.untilReceived(2);
      await member.connector.commitOffsets();
      await untilMore(group, 1, () => cluster.taps.metadataRequests.length);
      const atStart = acceptedBy(cluster);
      // A slow handshake is given up and repeated, because Kafka 0.9 never responds to it.
      const used = cluster.taps.all.map(
        (tap) => tap.workOf('member0').filter((apis) => apis.length > 0).length,
      );
      expect(Math.min(...used)).toBeGreaterThan(0);
      expect(Math.max(...used)).toBeLessThanOrEqual(MAX_BESIDES_FETCHER + 1 + (MORE[kind] ?? 0));
      const startMs = performance.now();
      await group.until('two periodic checks', () => {
        produceToBoth(cluster, 'more');
        return cluster.taps.metadataRequests.some(
          ({ atMs }) => atMs > startMs + OFTEN['metadata.max.age.ms'],
        );
      });
      expect(acceptedBy(cluster)).toEqual(atStart);
    },
  );
});

it.concurrent(
  'a cooperative member opens its connection for heartbeats before it gets partitions',
  async () => {
    const properties = { 'heartbeat.interval.ms': 100_000, 'session.timeout.ms': 300_000 };
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    const tap = cluster.taps.of(1);
    const assignment = tap.hold('SyncGroup');
    const joining = joinAs(group, 'cooperative-sticky', 'g', { properties });
    // One each for commits, for membership and for heartbeats.
    await group.until('three look-ups of the coordinator', () => tap.requests('FindCoordinator').length >= 3);
    expect(tap.requests('Heartbeat')).toEqual([]);
    assignment.release();
    await joining;
  },
);

it.concurrent(
  'an eager member keeps its connection if it joins while a heartbeat is on its way',
  async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 1, u: 1 } });
    const member = await joinAs(group, 'coordinator', 'g');
    const tap = cluster.taps.of(1);
    const heartbeat = tap.hold('Heartbeat');
    await heartbeat.arrived;
    member.connector.on(
      'rebalance:step',
      ({ step }) => step === 'release' && setTimeout(() => heartbeat.release(), 50),
    );
    await member.connector.addMessageStreams({ u: 1 });
    expect(tap.workOf('member0').filter((apis) => apis.includes('JoinGroup'))).toHaveLength(1);
  },
);

describe.each(BOTH_MEMBERSHIPS)('a member of a %s group', (kind) => {
  it.concurrent('opens no connection while a partition has no leader', async () => {
    await using cluster = await startCluster({ ...TAPPED, brokers: 2 });
    await using group = await TestGroup.on(cluster, { topics: SPREAD });
    const member = await joinAs(group, kind, 'g');
    produceToBoth(cluster, 'before');
    await member.untilReceived(2);
    await cluster.stopBroker(2);
    const lookUps = (): number => cluster.taps.of(1).metadataRequests.length;
    await untilMore(group, 2, lookUps);
    const before = acceptedBy(cluster);
    await untilMore(group, 3, lookUps);
    expect(acceptedBy(cluster)).toEqual(before);
    expect(before[0]).toBeLessThanOrEqual(MAX_BESIDES_FETCHER + 1);
  });

  it.concurrent('keeps all connections but the fetcher’s through rebalances', async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 4 } });
    const member = await joinAs(group, kind, 'g');
    const tap = cluster.taps.of(1);
    for (let round = 0; round < 3; round += 1) {
      const other = await joinAs(group, kind, 'g');
      await group.until('a half for each', () => member.owned.length === 2 && other.owned.length === 2);
      await other.stop();
      await group.until('all partitions', () => member.owned.length === 4);
    }
    cluster.produce('t', ['last']);
    await untilValue([member], 'last');
    // A rebalance closes a fetcher's connection if a request is pending, also before its first fetch.
    const others = tap.workOf('member0').filter((apis) => apis.some((api) => !OF_FETCHERS.has(api)));
    expect(others).toHaveLength(kind === 'coordinator' ? MAX_BESIDES_FETCHER : 1);
    expect(tap.openOf('member0')).toBeLessThanOrEqual(others.length + 1);
  });
});

describe('behind a slow response', () => {
  it.concurrent.each([
    ...KINDS_OF_TIER.map((kind) => ['Metadata', kind] as const),
    ...WITH_OFFSETS_IN_KAFKA.map((kind) => ['OffsetCommit', kind] as const),
  ])('to %s, fetches and heartbeats do not wait (%s)', async (api, kind) => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 1 }, properties: PATIENT });
    const members = [await joinAs(group, kind, 'g')];
    const tap = cluster.taps.of(1);
    cluster.produce('t', ['before']);
    await untilValue(members, 'before');
    const held = tap.hold(api);
    cluster.produce('t', ['to commit']);
    await held.arrived;
    if (kind === 'coordinator') await untilMore(group, 3, () => tap.requests('Heartbeat').length);
    await untilMore(group, 2, () => tap.fetchCount);
    cluster.produce('t', ['after']);
    expect(await outcomesOf(members, 'after')).toEqual(
      alike(members, { values: ['before', 'to commit', 'after'] }),
    );
    held.release();
  });
});
