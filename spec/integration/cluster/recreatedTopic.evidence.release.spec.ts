import { NO_UUID } from '../../../lib/kafka/protocol/encoding/types';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { numbered } from '../../support/group/embeddedGroup';
import {
  alike,
  EVERY_KIND,
  joinAs,
  joinEach,
  outcomesOf,
  stopEach,
  untilEach,
  untilValue,
} from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import { KINDS_OF_TIER } from '../support/kindsOfTier';
import { committedTo, storedIn } from '../support/storedOffsets';
import { bootstrapOnKafka4, TAPPED } from '../support/tappedCluster';

const [OLD, NEW] = [numbered(10, 'old'), numbered(20, 'new')];
const T0 = { topic: 't', partition: 0 };
const OFTEN = { 'metadata.max.age.ms': 1_000 };

/** Faster than any client can look. */
function recreate(cluster: Started, partitions = 1): void {
  cluster.deleteTopic('t');
  cluster.createTopic('t', { partitions });
  cluster.produce(
    't',
    NEW.map((value) => ({ value, partition: 0 })),
  );
}

describe('a topic that is replaced between two requests', () => {
  it.concurrent.each([
    { kafka: '0.8', kinds: ['zookeeper'] },
    { kafka: '1.1', kinds: ['zookeeper', 'dual', 'kafka'] },
    { kafka: '3.9', kinds: EVERY_KIND },
    { kafka: '4', kinds: EVERY_KIND },
  ] as const)('is read from its first message on Kafka $kafka', async ({ kafka, kinds }) => {
    await using cluster = await startCluster({ ...TAPPED, kafka });
    await using group = await TestGroup.on(cluster, {
      topics: { t: 1 },
      properties: { ...bootstrapOnKafka4(cluster), 'auto.offset.reset': 'largest' },
    });
    const members = await joinEach(group, kinds, 'g');
    await untilEach(
      members,
      'a position',
      ({ connector }) => connector.ownedPartitions()[0]?.nextOffset === 0,
    );
    cluster.produce('t', OLD);
    await untilValue(members, 'old9');
    recreate(cluster);
    await group.until('its first message', () =>
      members.every(({ messages }) => messages.some(({ value }) => value === 'new0')),
    );
    cluster.produce('t', ['last']);
    const outcomes = await outcomesOf(members, 'last');
    // Without topic ids, a fetch at the old offset may be served before ZooKeeper's notification arrives.
    const hasIds = kafka === '3.9' || kafka === '4';
    for (const outcome of Object.values(outcomes)) {
      expect(outcome).toMatchObject({ errors: [], recreated: ['t'] });
      expect(outcome.values.slice(hasIds ? OLD.length : -NEW.length - 1)).toEqual([...NEW, 'last']);
    }
  });

  it.concurrent.each(EVERY_KIND)(
    'keeps no old offset in KRaft mode if its paused member stops (%s)',
    async (kind) => {
      await using cluster = await startCluster({ ...TAPPED, kafka: '4' });
      await using group = await TestGroup.on(cluster, {
        topics: { t: 1 },
        properties: { ...bootstrapOnKafka4(cluster), ...OFTEN },
      });
      cluster.produce('t', OLD);
      const member = await joinAs(group, kind, 'g');
      await untilValue([member], 'old9');
      member.connector.pause([T0]);
      await member.connector.commitOffsets();
      recreate(cluster);
      await group.until('the event', () => member.eventsOf('topic:recreated').length > 0);
      await member.stop();
      const next = [await joinAs(group, kind, 'g')];
      expect(await outcomesOf(next, 'new19')).toEqual(alike(next, { values: NEW }));
    },
  );

  // In turn: a commit waits only a second for its check, so no other cluster may keep this process busy.
  it.each(EVERY_KIND)('gets no old offset while only one broker can report its new id (%s)', async (kind) => {
    await using cluster = await startCluster({ ...TAPPED, kafka: '4', brokers: 2 });
    await using group = await TestGroup.on(cluster, {
      topics: { t: { assignment: [[1]] } },
      properties: { ...bootstrapOnKafka4(cluster), 'auto.commit.enable': false },
    });
    cluster.produce('t', OLD);
    const member = await joinAs(group, kind, 'g');
    await untilValue([member], 'old9');
    member.connector.pause([T0]);
    const stored = (): number =>
      Math.max(Number(storedIn(cluster, `g-${kind}`) ?? 0), committedTo(cluster, `g-${kind}`)?.offset ?? 0);
    cluster.taps.of(2).isRefusing = true;
    recreate(cluster);
    // It fails, or is ignored if the member has waited long enough to believe the one broker.
    await Promise.allSettled([member.connector.commitOffsets()]);
    expect(stored()).toBe(0);

    cluster.taps.of(2).isRefusing = false;
    member.connector.resume([T0]);
    await untilValue([member], 'new19');
    await member.connector.commitOffsets();
    expect(stored()).toBe(NEW.length);
  });

  it.concurrent.each(['zookeeper', 'dual'] as const)(
    'is not read again in KRaft mode by a member that notices it late (%s)',
    async (kind) => {
      await using cluster = await startCluster({ ...TAPPED, kafka: '4' });
      await using group = await TestGroup.on(cluster, {
        topics: { t: 1 },
        properties: bootstrapOnKafka4(cluster),
      });
      cluster.produce('t', OLD);
      const owner = await joinAs(group, kind, 'g', { name: 'a' });
      const idle = [await joinAs(group, kind, 'g', { name: 'b' })];
      await untilValue([owner], 'old9');
      recreate(cluster);
      await untilValue([owner], 'new19');
      await owner.stop();
      cluster.produce('t', ['last']);
      await untilValue(idle, 'last');
      expect(idle[0]?.messages.map(({ value }) => value)).toEqual(['last']);
    },
  );

  it.concurrent('is read completely after a stop if Kafka 0.9 has kept the old offsets, too', async () => {
    await using cluster = await startCluster({ ...TAPPED, kafka: '0.9' });
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    cluster.produce('t', OLD);
    const stopped = await joinEach(group, ['dual'], 'g');
    await untilValue(stopped, 'old9');
    await stopEach(stopped);
    recreate(cluster);
    const next = await joinEach(group, ['dual'], 'g');
    expect(await outcomesOf(next, 'new19')).toEqual(alike(next, { values: NEW, recreated: ['t'] }));
  });

  it.concurrent('is read although its leader epochs are lower than those of the old one', async () => {
    await using cluster = await startCluster({ ...TAPPED, brokers: 2 });
    await using group = await TestGroup.on(cluster, { topics: { t: { assignment: [[1, 2]] } } });
    for (const leader of [2, 1, 2]) cluster.moveLeader('t', 0, leader);
    cluster.produce('t', OLD);
    const members = await joinEach(group, EVERY_KIND, 'g');
    await untilValue(members, 'old9');
    recreate(cluster);
    expect(await outcomesOf(members, 'new19')).toEqual(
      alike(members, { values: [...OLD, ...NEW], recreated: ['t'] }),
    );
    await stopEach(members);
    expect(committedTo(cluster, 'g-coordinator')).toMatchObject({ offset: NEW.length, leaderEpoch: 0 });
  });

  it.concurrent.each([1, 3])(
    'is read completely if it has %d partitions instead of 2',
    async (partitions) => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, {
        topics: { t: 2 },
        properties: { ...OFTEN, 'auto.offset.reset': 'largest' },
      });
      const members = await joinEach(group, KINDS_OF_TIER, 'g');
      cluster.produce(
        't',
        OLD.map((value) => ({ value, partition: 0 })),
      );
      await untilValue(members, 'old9');
      recreate(cluster, partitions);
      cluster.produce('t', [{ value: 'last', partition: partitions - 1 }]);
      await untilValue(members, 'new19');
      for (const { values, errors } of Object.values(await outcomesOf(members, 'last')))
        expect({ values: values.toSorted(), errors }).toEqual({
          values: [...OLD, ...NEW, 'last'].sort(),
          errors: [],
        });
    },
  );

  it.concurrent.each(['3.9', '4'] as const)(
    'gets no commit of an old message that is still being processed (%s)',
    async (kafka) => {
      await using cluster = await startCluster({ ...TAPPED, kafka });
      await using group = await TestGroup.on(cluster, {
        topics: { t: 1 },
        properties: bootstrapOnKafka4(cluster),
      });
      cluster.produce('t', OLD);
      const member = await joinAs(group, 'coordinator', 'g', { consume: false });
      for await (const { value } of member.stream()) {
        if (String(value) !== 'old9') continue;
        member.connector.pause([T0]);
        recreate(cluster);
        await Promise.allSettled([member.stream().commitOffsets()]);
        break;
      }
      await member.stop();
      const next = [await joinAs(group, 'coordinator', 'g')];
      expect(await outcomesOf(next, 'new19')).toEqual(alike(next, { values: NEW }));
    },
  );

  it.concurrent('ends no loop of a coordinator group on brokers without topic ids', async () => {
    await using cluster = await startCluster({ ...TAPPED, kafka: '1.1' });
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    cluster.produce('t', [...OLD, ...NEW, 'end']);
    const members = await joinEach(group, ['coordinator'], 'g');
    await untilValue(members, 'end');
    cluster.deleteTopic('t');
    cluster.createTopic('t');
    cluster.produce('t', ['again']);
    expect(await outcomesOf(members, 'again')).toEqual(
      alike(members, { values: [...OLD, ...NEW, 'end', 'again'], outOfRange: [{ from: 31, to: 0 }] }),
    );
  });
});

describe('a topic does not count as recreated', () => {
  it.concurrent.each(['0.8', '3.9'] as const)('after a reassignment (%s)', async (kafka) => {
    await using cluster = await startCluster({ ...TAPPED, kafka, brokers: 2 });
    await using group = await TestGroup.on(cluster, { topics: { t: { assignment: [[1, 2]] }, other: 1 } });
    cluster.produce('t', OLD);
    const running = await joinEach(group, ['zookeeper'], 'running');
    const stopped = await joinEach(group, ['zookeeper'], 'restarted');
    await untilValue([...running, ...stopped], 'old9');
    await stopEach(stopped);
    cluster.deleteTopic('other');
    await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
    const node = JSON.parse(String((await zookeeper.get('/brokers/topics/t'))?.data)) as object;
    await zookeeper.set('/brokers/topics/t', JSON.stringify({ ...node, partitions: { 0: [2, 1] } }));
    cluster.moveLeader('t', 0, 2);
    cluster.produce('t', ['later']);
    const restarted = await joinEach(group, ['zookeeper'], 'restarted');
    expect(await outcomesOf(running, 'later')).toEqual(alike(running, { values: [...OLD, 'later'] }));
    expect(await outcomesOf(restarted, 'later')).toEqual(alike(restarted, { values: ['later'] }));
    expect(restarted[0]?.logged.warnings).toEqual([]);
  });

  it.concurrent('when it gets its first id in an upgrade', async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 1 }, properties: OFTEN });
    const tap = cluster.taps.of(1);
    const withoutIds = tap.rewrite('Metadata', (response) => ({
      ...response,
      topics: response.topics.map((topic) => ({ ...topic, topicId: NO_UUID })),
    }));
    cluster.produce('t', OLD);
    const members = await joinEach(group, EVERY_KIND, 'g');
    await untilValue(members, 'old9');
    expect(withoutIds.count).toBeGreaterThanOrEqual(members.length);
    withoutIds.stop();
    tap.proxy.cut();
    const asked = tap.metadataRequests.length;
    await group.until(
      'metadata with ids',
      () =>
        new Set(tap.metadataRequests.slice(asked).map(({ clientId }) => clientId)).size === members.length,
    );
    cluster.produce('t', ['later']);
    expect(await outcomesOf(members, 'later')).toEqual(alike(members, { values: [...OLD, 'later'] }));
    await stopEach(members);
    expect(committedTo(cluster, 'g-coordinator')?.offset).toBe(OLD.length + 1);
  });

  it.concurrent.each([
    { copied: 'the topic', isParentNewer: false },
    { copied: '/brokers/topics', isParentNewer: true },
  ])(
    'in a copy of the data of ZooKeeper that wrote the offsets before $copied',
    async ({ isParentNewer }) => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, { topics: {} });
      await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
      await zookeeper.mkdirp('/consumers/g-zookeeper/offsets/t');
      await zookeeper.create('/consumers/g-zookeeper/offsets/t/0', '7');
      if (isParentNewer) {
        await cluster.stopBroker(1);
        const nodes = await zookeeper.tree('/brokers/topics');
        await zookeeper.removeRecursive('/brokers/topics');
        for (const [path, data] of nodes) await zookeeper.create(path, data);
        await cluster.startBroker(1);
        cluster.createTopic('other');
        cluster.deleteTopic('other');
      }
      await group.createTopics({ t: 1 });
      cluster.produce('t', OLD);
      const members = await joinEach(group, ['zookeeper'], 'g');
      expect(await outcomesOf(members, 'old9')).toEqual(alike(members, { values: OLD.slice(7) }));
      expect(members[0]?.logged.warnings).toEqual([withKeywords('"t" … offset')]);
    },
  );
});
