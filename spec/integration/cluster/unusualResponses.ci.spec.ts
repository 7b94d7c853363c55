import { GroupAdmin } from '../../../lib/admin';
import { startCluster } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { numbered } from '../../support/group/embeddedGroup';
import {
  alike,
  joinAs,
  joinEach,
  outcomesOf,
  untilEach,
  untilValue,
  WITH_OFFSETS_IN_KAFKA,
} from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { GroupOffsets } from '../../support/GroupOffsets';
import { withKeywords } from '../../support/keywords';
import type { KafkaTap, Rewrite } from '../../support/proxy/KafkaTap';
import { LONG_TIMEOUT } from '../../support/zkconsumer';
import { KINDS_OF_TIER } from '../support/kindsOfTier';
import { changeFetched, changeStored } from '../support/rewrites';
import { bootstrapOnKafka4, TAPPED } from '../support/tappedCluster';

const VALUES = numbered(10, 'm');
const HUGE = 2 ** 60;
const inPartition = (partition: number, values: readonly string[]) =>
  values.map((value) => ({ value, partition }));

describe("a loop with until: 'end'", () => {
  it.concurrent.each(KINDS_OF_TIER)('does not end at responses without messages (%s)', async (kind) => {
    await using cluster = await startCluster({ ...TAPPED, kafka: '4' });
    await using group = await TestGroup.on(cluster, {
      topics: { t: 1 },
      properties: { ...bootstrapOnKafka4(cluster), 'fetch.wait.max.ms': 20 },
    });
    cluster.produce('t', VALUES);
    const slow: Rewrite = changeFetched(cluster.taps.of(1), (fetched) => ({
      ...fetched,
      records: Buffer.alloc(0),
    }));
    const member = await joinAs(group, kind, 'g', { consume: false });
    const values: string[] = [];
    const loop = member.stream().forEach(({ value }) => void values.push(String(value)), { until: 'end' });
    await Promise.race([loop, group.until('several empty responses', () => slow.count >= 3)]);
    slow.stop();
    await loop;
    expect(values).toEqual(VALUES);
    expect(slow.count).toBeGreaterThanOrEqual(3);
  });
});

describe.each([
  { omits: 'partitions', keepsTopics: true },
  { omits: 'topics', keepsTopics: false },
])('a server that omits $omits without an offset', ({ keepsTopics }) => {
  function omit(tap: KafkaTap): Rewrite {
    return tap.rewrite('OffsetFetch', (response) => ({
      ...response,
      topics: response.topics
        .map((topic) => ({
          ...topic,
          partitions: topic.partitions.filter(({ committedOffset }) => committedOffset >= 0),
        }))
        .filter(({ partitions }) => keepsTopics || partitions.length > 0),
    }));
  }

  it.concurrent.each(['0.10.2', '3.9'] as const)('leaves them to auto.offset.reset (%s)', async (kafka) => {
    await using cluster = await startCluster({ ...TAPPED, kafka });
    await using group = await TestGroup.on(cluster, { topics: { t: 1, u: 1 } });
    cluster.produce('t', VALUES);
    cluster.produce('u', ['read', 'unread']);
    for (const kind of WITH_OFFSETS_IN_KAFKA)
      await new GroupOffsets(cluster.brokers, `g-${kind}`).store('u', 0, 1);
    const omitted = omit(cluster.taps.of(1));
    const members = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'g', { topics: { t: 1, u: 1 } });
    await untilValue(members, 'unread');
    for (const { values, errors } of Object.values(await outcomesOf(members, 'm9')))
      expect({ values: values.toSorted(), errors }).toEqual({ values: [...VALUES, 'unread'], errors: [] });
    expect(omitted.count).toBeGreaterThanOrEqual(members.length);
  });
});

describe('a server that sends null where Java accepts it', () => {
  it.concurrent('is read', async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, {
      topics: { t: 1 },
      properties: { 'isolation.level': 'read_committed', 'fetch.wait.max.ms': 20 },
    });
    const tap = cluster.taps.of(1);
    const rewrites = [
      changeStored(tap, (stored) => ({ ...stored, metadata: null })),
      changeFetched(tap, (fetched) => ({
        ...fetched,
        abortedTransactions: null,
        records: fetched.records?.length ? fetched.records : null,
      })),
      tap.rewrite('Metadata', (response) => ({ ...response, clusterId: null })),
    ];
    const members = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'g');
    await group.until('each kind of response', () => rewrites.every(({ count }) => count >= members.length));
    cluster.produce('t', VALUES);
    expect(await outcomesOf(members, 'm9')).toEqual(alike(members, { values: VALUES }));
    expect(members.flatMap((member) => member.eventsOf('fetch:failed'))).toEqual([]);
  });
});

describe('a number above 2^53', () => {
  const BOTH = { topics: { huge: 1, t: 1 } };

  it.concurrent('does no harm as the timestamp in a response to ListOffsets', async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    cluster.produce('t', VALUES);
    const nanoseconds = cluster.taps.of(1).rewrite('ListOffsets', (response) => ({
      ...response,
      topics: response.topics.map((topic) => ({
        ...topic,
        partitions: topic.partitions.map((found) => ({ ...found, timestamp: HUGE })),
      })),
    }));
    const admin = new GroupAdmin(
      { 'bootstrap.servers': group.bootstrapServers, 'offsets.storage': 'kafka' },
      LONG_TIMEOUT,
    );
    const reset = await admin.resetOffsets('other', { topics: ['t'], to: new Date(1), execute: true });
    expect(reset.partitions).toMatchObject([{ newOffset: 0 }]);
    expect(nanoseconds.count).toBeGreaterThan(0);
    const members = await joinEach(group, KINDS_OF_TIER, 'g');
    expect(await outcomesOf(members, 'm9')).toEqual(alike(members, { values: VALUES }));
  });

  it.concurrent.each(['highWatermark', 'lastStableOffset', 'logStartOffset'] as const)(
    'as the %s of a partition does not stop the others',
    async (field) => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, { topics: { t: 2 } });
      cluster.produce('t', inPartition(1, VALUES));
      const huge = changeFetched(cluster.taps.of(1), (fetched) =>
        fetched.partitionIndex === 0 ? { ...fetched, [field]: HUGE } : fetched,
      );
      const members = await joinEach(group, KINDS_OF_TIER, 'g', { topics: { t: 2 } });
      await untilEach(members, 'the other partition', ({ messages }) => messages.length === VALUES.length);
      expect(huge.count).toBeGreaterThanOrEqual(members.length);
      expect(members.flatMap((member) => member.eventsOf('fetch:failed'))).toEqual([]);
    },
  );

  it.concurrent.each([
    { where: 'the first offset of its log', kinds: KINDS_OF_TIER, api: 'ListOffsets' },
    { where: 'its offset in Kafka', kinds: WITH_OFFSETS_IN_KAFKA, api: 'OffsetFetch' },
  ] as const)(
    'as $where stops a partition with an error that names it, and no other',
    async ({ kinds, api }) => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, { topics: BOTH.topics });
      cluster.produce('t', VALUES);
      const huge = cluster.taps.of(1).rewrite(api, (response) => ({
        ...response,
        topics: response.topics.map(({ name, partitions }) => ({
          name,
          partitions: partitions.map((one) =>
            name === 'huge' ? { ...one, offset: HUGE, committedOffset: HUGE } : one,
          ),
        })),
      }));
      const members = await joinEach(group, kinds, 'g', BOTH);
      await untilEach(
        members,
        'messages and an error',
        ({ messages, errors }) => messages.length === VALUES.length && errors.length > 0,
      );
      for (const { errors } of members) expect(errors.map(String)).toEqual([withKeywords('huge/0')]);
      expect(huge.count).toBeGreaterThanOrEqual(members.length);
    },
  );

  it.concurrent('as its offset in ZooKeeper does the same', async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: BOTH.topics });
    cluster.produce('t', VALUES);
    await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
    await zookeeper.mkdirp('/consumers/g-zookeeper/offsets/huge');
    await zookeeper.create('/consumers/g-zookeeper/offsets/huge/0', BigInt(HUGE).toString());
    const member = await joinAs(group, 'zookeeper', 'g', BOTH);
    await untilEach(
      [member],
      'messages and an error',
      ({ messages, errors }) => messages.length === VALUES.length && errors.length > 0,
    );
    expect(member.errors.map(String)).toEqual([withKeywords('huge/0')]);
  });

  it.concurrent('as the offset of one partition does not hide the lag of the others', async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: BOTH.topics });
    cluster.produce('t', VALUES);
    for (const topic of ['huge', 't'])
      await new GroupOffsets(cluster.brokers, 'g').store(topic, 0, topic === 't' ? 3 : HUGE);
    const admin = new GroupAdmin({ 'bootstrap.servers': group.bootstrapServers }, LONG_TIMEOUT);
    expect((await admin.describeGroup('g')).partitions).toMatchObject([
      { topic: 'huge', lag: null },
      { topic: 't', lag: 7 },
    ]);
  });
});
