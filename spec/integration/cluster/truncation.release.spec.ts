import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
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
  WITH_OFFSETS_IN_KAFKA,
} from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import type { LocalMember } from '../../support/members/LocalMember';
import { KINDS_OF_TIER } from '../support/kindsOfTier';
import { committedTo, storedIn } from '../support/storedOffsets';
import { bootstrapOnKafka4, TAPPED } from '../support/tappedCluster';

const T0 = { topic: 't', partition: 0 };
const REPLICATED = { t: { assignment: [[1, 2]] } };
const [KEPT, GONE] = [numbered(10, 'kept'), numbered(5, 'gone')];
const TRUNCATED = [{ ...T0, from: 15, to: 10 }];

function produceOld(cluster: EmbeddedCluster): void {
  cluster.produce('t', KEPT);
  cluster.produce('t', GONE);
}

/** Processes the messages before `next`, and leaves the loop at that one. */
async function readUpTo(member: LocalMember, next: string): Promise<void> {
  for await (const { value } of member.stream()) if (String(value) === next) break;
}

describe.each([
  { kafka: '3.9', length: 'shorter', count: 2, reset: 'smallest' },
  { kafka: '3.9', length: 'longer', count: 8, reset: 'largest' },
  { kafka: '4', length: 'shorter', count: 2, reset: 'largest' },
  { kafka: '4', length: 'longer', count: 8, reset: 'smallest' },
] as const)(
  'after an unclean election on Kafka $kafka, with a $length log and $reset',
  ({ kafka, count, reset }) => {
    it.concurrent('running, paused and restarted members continue where the logs diverge', async () => {
      const fresh = [...numbered(count, 'new'), 'last'];
      await using cluster = await startCluster({ ...TAPPED, kafka, brokers: 2 });
      await using group = await TestGroup.on(cluster, {
        topics: REPLICATED,
        properties: { ...bootstrapOnKafka4(cluster), 'auto.offset.reset': reset },
      });
      const running = await joinEach(group, EVERY_KIND, 'running');
      const paused = await joinEach(group, KINDS_OF_TIER, 'paused');
      const stopped = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'restarted');
      produceOld(cluster);
      await untilValue([...running, ...paused, ...stopped], 'gone4');
      await stopEach(stopped);
      for (const member of paused) member.connector.pause([T0]);

      cluster.electUncleanLeader('t', 0, 2, KEPT.length);
      cluster.produce('t', fresh);
      const restarted = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'restarted');
      for (const member of paused) member.connector.resume([T0]);

      const stayed = [...running, ...paused];
      expect(await outcomesOf(stayed, 'last')).toEqual(
        alike(stayed, { values: [...KEPT, ...GONE, ...fresh], truncated: TRUNCATED }),
      );
      expect(await outcomesOf(restarted, 'last')).toEqual(
        alike(restarted, { values: fresh, truncated: TRUNCATED }),
      );
      for (const { logged } of [...stayed, ...restarted])
        expect(logged.warnings).toContainEqual(withKeywords('t/0 … truncated … 10'));
    });
  },
);

describe('a truncated log', () => {
  it.concurrent('is noticed if the same broker leads again', async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    const members = await joinEach(group, KINDS_OF_TIER, 'g');
    produceOld(cluster);
    await untilValue(members, 'gone4');
    cluster.electUncleanLeader('t', 0, 1, KEPT.length);
    cluster.produce('t', numbered(8, 'new'));
    expect(await outcomesOf(members, 'new7')).toEqual(
      alike(members, { values: [...KEPT, ...GONE, ...numbered(8, 'new')], truncated: TRUNCATED }),
    );
  });

  it.concurrent('is noticed several elections later', async () => {
    await using cluster = await startCluster({ ...TAPPED, brokers: 2 });
    await using group = await TestGroup.on(cluster, { topics: REPLICATED });
    produceOld(cluster);
    const stopped = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'g');
    await untilValue(stopped, 'gone4');
    await stopEach(stopped);
    cluster.electUncleanLeader('t', 0, 2, KEPT.length);
    cluster.produce('t', numbered(3, 'second'));
    cluster.moveLeader('t', 0, 1);
    cluster.produce('t', numbered(9, 'third'));
    const members = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'g');
    const values = [...numbered(3, 'second'), ...numbered(9, 'third')];
    expect(await outcomesOf(members, 'third8')).toEqual(alike(members, { values, truncated: TRUNCATED }));
  });

  it.concurrent('does not concern a member that has not read the lost messages', async () => {
    await using cluster = await startCluster({ ...TAPPED, brokers: 2 });
    await using group = await TestGroup.on(cluster, { topics: REPLICATED });
    produceOld(cluster);
    const stopped = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'g', { consume: false });
    await Promise.all(stopped.map((member) => readUpTo(member, 'gone0')));
    await stopEach(stopped);
    cluster.electUncleanLeader('t', 0, 2, KEPT.length);
    cluster.produce('t', ['new']);
    const members = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'g');
    expect(await outcomesOf(members, 'new')).toEqual(alike(members, { values: ['new'] }));
  });

  // By default, the unfinished chunk and the truncation fill the partition's queue, so the new log is not fetched yet.
  it.concurrent.each(EVERY_KIND.flatMap((kind) => [[kind, false] as const, [kind, true] as const]))(
    'is read again by the next owner if only the fetcher had noticed it (%s, new log fetched: %s)',
    async (kind, isFetched) => {
      await using cluster = await startCluster({ ...TAPPED, brokers: 2 });
      await using group = await TestGroup.on(cluster, { topics: REPLICATED });
      produceOld(cluster);
      const properties = isFetched ? { 'queued.max.message.chunks': 3 } : {};
      const slow = await joinAs(group, kind, 'g', { consume: false, properties });
      await readUpTo(slow, 'gone3');
      cluster.electUncleanLeader('t', 0, 2, KEPT.length);
      cluster.produce('t', numbered(8, 'new'));
      await untilEach([slow], 'the new log', ({ connector }) =>
        isFetched
          ? connector.ownedPartitions()[0]?.highWatermark === 18
          : slow.eventsOf('partition:truncated').length > 0,
      );
      await slow.stop();
      const next = [await joinAs(group, kind, 'g')];
      expect(await outcomesOf(next, 'new7')).toEqual(alike(next, { values: numbered(8, 'new') }));
    },
  );

  it.concurrent.each(EVERY_KIND)('keeps no manual commit of a lost message (%s)', async (kind) => {
    await using cluster = await startCluster({ ...TAPPED, brokers: 2 });
    await using group = await TestGroup.on(cluster, {
      topics: REPLICATED,
      properties: { 'auto.commit.enable': false },
    });
    produceOld(cluster);
    const member = await joinAs(group, kind, 'g');
    await untilValue([member], 'gone4');
    await member.connector.commitOffsets([{ ...T0, nextOffset: 13 }]);
    cluster.electUncleanLeader('t', 0, 2, KEPT.length);
    await group.until('the position 10', () => member.connector.ownedPartitions()[0]?.nextOffset === 10);
    await member.connector.commitOffsets([{ ...T0, nextOffset: 15 }]);
    expect(member.logged.warnings).toContainEqual(withKeywords('ignored offset 15 … truncated below'));
    await member.stop();
    cluster.produce('t', numbered(8, 'new'));
    const next = [await joinAs(group, kind, 'g')];
    expect(await outcomesOf(next, 'new7')).toEqual(alike(next, { values: numbered(8, 'new') }));
  });

  it.concurrent('lowers the stored offset, also in ZooKeeper', async () => {
    await using cluster = await startCluster({ ...TAPPED, brokers: 2 });
    await using group = await TestGroup.on(cluster, { topics: REPLICATED });
    produceOld(cluster);
    const members = await joinEach(group, EVERY_KIND, 'g');
    await untilValue(members, 'gone4');
    await Promise.all(members.map(({ connector }) => connector.commitOffsets()));
    cluster.electUncleanLeader('t', 0, 2, KEPT.length);
    await untilEach(
      members,
      'the position 10',
      ({ connector }) => connector.ownedPartitions()[0]?.nextOffset === 10,
    );
    await stopEach(members);
    expect(['g-zookeeper', 'g-dual'].map((name) => storedIn(cluster, name))).toEqual(['10', '10']);
    expect(WITH_OFFSETS_IN_KAFKA.map((kind) => committedTo(cluster, `g-${kind}`)?.offset)).toEqual([
      10, 10, 10,
    ]);
  });

  it.concurrent('is left to auto.offset.reset by brokers that do not tell their epochs', async () => {
    await using cluster = await startCluster({ ...TAPPED, kafka: '1.1', brokers: 2 });
    await using group = await TestGroup.on(cluster, { topics: REPLICATED });
    produceOld(cluster);
    const members = await joinEach(group, KINDS_OF_TIER, 'g');
    await untilValue(members, 'gone4');
    cluster.electUncleanLeader('t', 0, 2, KEPT.length);
    cluster.produce('t', ['new']);
    expect(await outcomesOf(members, 'new')).toEqual(
      alike(members, { values: [...KEPT, ...GONE, ...KEPT, 'new'], outOfRange: [{ from: 15, to: 0 }] }),
    );
  });
});

describe('a commit to Kafka', () => {
  it.concurrent.each(WITH_OFFSETS_IN_KAFKA)(
    'has the epoch of the last processed message (%s)',
    async (kind) => {
      await using cluster = await startCluster({ ...TAPPED, brokers: 2 });
      await using group = await TestGroup.on(cluster, { topics: REPLICATED });
      cluster.produce('t', ['a', 'b']);
      cluster.moveLeader('t', 0, 2);
      cluster.produce('t', ['c']);
      cluster.moveLeader('t', 0, 1);
      const member = await joinAs(group, kind, 'g', { consume: false });
      const epochs = [];
      for await (const { value } of member.stream()) {
        await member.stream().commitOffsets();
        epochs.push(committedTo(cluster, `g-${kind}`)?.leaderEpoch);
        if (String(value) === 'c') break;
      }
      expect(epochs).toEqual([0, 0, 1]);
    },
  );

  it.concurrent('keeps the stored epoch if a restarted member has read nothing', async () => {
    await using cluster = await startCluster({ ...TAPPED, brokers: 2 });
    await using group = await TestGroup.on(cluster, { topics: REPLICATED });
    produceOld(cluster);
    const first = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'g');
    await untilValue(first, 'gone4');
    await stopEach(first);
    cluster.moveLeader('t', 0, 2);
    const idle = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'g');
    await Promise.all(idle.map(({ connector }) => connector.commitOffsets([{ ...T0, nextOffset: 15 }])));
    await stopEach(idle);
    for (const kind of WITH_OFFSETS_IN_KAFKA)
      expect(committedTo(cluster, `g-${kind}`)).toMatchObject({ offset: 15, leaderEpoch: 0 });
  });
});
