import { startCluster } from '../../support/cluster/startCluster';
import { numbered } from '../../support/group/embeddedGroup';
import {
  alike,
  joinEach,
  outcomesOf,
  stopEach,
  untilValue,
  WITH_OFFSETS_IN_KAFKA,
} from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { KINDS_OF_TIER } from '../support/kindsOfTier';
import { bootstrapOnKafka4, TAPPED } from '../support/tappedCluster';

const [OLD, NEW] = [numbered(10, 'old'), numbered(5, 'new')];
const ON_2_AND_3 = { t: { assignment: [[2, 3]] } };
const OFTEN = { 'metadata.max.age.ms': 1_000 };
const RACKS = { 'broker.rack': 'near' };

describe.each([
  { with: 'without client.rack', properties: {} },
  { with: 'with client.rack', properties: { 'client.rack': 'near' } },
])('a member $with', ({ properties }) => {
  it.concurrent.each(['1.1', '3.9', '4'] as const)(
    'leaves a deposed leader that still responds (%s)',
    async (kafka) => {
      await using cluster = await startCluster({ ...TAPPED, kafka, brokers: 3, brokerProperties: RACKS });
      await using group = await TestGroup.on(cluster, {
        topics: ON_2_AND_3,
        properties: { ...bootstrapOnKafka4(cluster), ...OFTEN, ...properties },
      });
      cluster.produce('t', OLD);
      const members = await joinEach(group, KINDS_OF_TIER, 'g');
      await untilValue(members, 'old9');
      cluster.isolateBroker(2);
      cluster.produce('t', NEW);
      expect(await outcomesOf(members, 'new4')).toEqual(alike(members, { values: [...OLD, ...NEW] }));
    },
  );

  it.concurrent('follows a clean election, although the former leader would serve it', async () => {
    await using cluster = await startCluster({ ...TAPPED, brokers: 3, brokerProperties: RACKS });
    await using group = await TestGroup.on(cluster, { topics: ON_2_AND_3, properties });
    const { taps } = cluster;
    cluster.produce('t', OLD);
    const members = await joinEach(group, KINDS_OF_TIER, 'g');
    await untilValue(members, 'old9');
    cluster.moveLeader('t', 0, 3);
    cluster.produce('t', NEW);
    await group.until('fetches from the new leader', () =>
      ['member0', 'member1'].every((id) => taps.of(3).requests('Fetch', id).length > 0),
    );
    expect(await outcomesOf(members, 'new4')).toEqual(alike(members, { values: [...OLD, ...NEW] }));
  });
});

describe('a deposed leader that a member asks first', () => {
  it.concurrent('does not reset a position that comes from its successor', async () => {
    await using cluster = await startCluster({ ...TAPPED, brokers: 3 });
    await using group = await TestGroup.on(cluster, { topics: ON_2_AND_3 });
    const { taps } = cluster;
    cluster.produce('t', OLD);
    cluster.isolateBroker(2);
    cluster.produce('t', NEW);
    const from = (id: number) => ({ properties: { 'bootstrap.servers': taps.of(id).proxy.address } });
    const before = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'g', from(1));
    await untilValue(before, 'new4');
    await stopEach(before);
    const asked = taps.of(2).metadataRequests.length;
    const members = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'g', from(2));
    cluster.produce('t', ['last']);
    expect(await outcomesOf(members, 'last')).toEqual(alike(members, { values: ['last'] }));
    expect(taps.of(2).metadataRequests.length).toBeGreaterThan(asked);
  });

  it.concurrent('does not reset an offset from ZooKeeper either, which has no epoch', async () => {
    await using cluster = await startCluster({ ...TAPPED, brokers: 3 });
    await using group = await TestGroup.on(cluster, { topics: ON_2_AND_3 });
    const { taps } = cluster;
    cluster.produce('t', OLD);
    cluster.isolateBroker(2);
    cluster.produce('t', NEW);
    const before = await joinEach(group, ['zookeeper'], 'g');
    await untilValue(before, 'new4');
    await stopEach(before);
    const properties = { 'bootstrap.servers': taps.of(2).proxy.address };
    const members = await joinEach(group, ['zookeeper'], 'g', { properties });
    cluster.produce('t', ['last']);
    expect(await outcomesOf(members, 'last')).toEqual(alike(members, { values: ['last'] }));
    expect(taps.of(2).metadataRequests).not.toEqual([]);
  });
});
