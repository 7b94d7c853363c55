// The runner repeats these on real servers. recreatedTopic.evidence.release.spec.ts has the cases that need embedded ones.
import { startCluster } from '../../support/cluster/startCluster';
import type { TestCluster } from '../../support/cluster/TestCluster';
import { numbered } from '../../support/group/embeddedGroup';
import {
  alike,
  EVERY_KIND,
  EVERY_STORE,
  joinEach,
  outcomesOf,
  stopEach,
  untilPositioned,
  untilValue,
  type Kind,
} from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import { produceValues } from '../../support/produceValues';

const OLD = numbered(10, 'old');
/** Their offsets outlive the topic. The coordinator deletes those in Kafka with it. */
const WITH_OFFSET_NODES: readonly Kind[] = ['zookeeper', 'dual'];

describe.each([
  { kafka: '3.9.1', evidence: 'topic ids', kinds: EVERY_STORE },
  { kafka: '1.1.1', evidence: 'only the nodes in ZooKeeper', kinds: WITH_OFFSET_NODES },
])('a topic that is deleted and created again on Kafka $kafka, with $evidence,', ({ kafka, kinds }) => {
  let cluster: TestCluster;

  beforeAll(async () => {
    cluster = await startCluster({
      on: 'both',
      kafka,
      brokerProperties: { 'group.initial.rebalance.delay.ms': '0' },
    });
    await cluster.createTopic('__consumer_offsets', { partitions: 3 });
  });

  afterAll(() => cluster.stop());

  async function recreate(topic: string, values: readonly string[]): Promise<void> {
    await cluster.deleteTopic(topic);
    await cluster.createTopic(topic);
    await produceValues(cluster, topic, values);
  }

  // In turn: 45 members that rebalance every second can starve this process until their sessions expire.
  it.each([
    ['shorter', 'smallest', 3],
    ['shorter', 'largest', 3],
    ['longer', 'smallest', 20],
    ['longer', 'largest', 20],
  ] as const)(
    'is read from its first message if it is %s than the old one (%s)',
    async (length, reset, count) => {
      const topic = `${length}-${reset}`;
      const fresh = [...numbered(count, 'new'), 'last'];
      const properties = {
        'auto.offset.reset': reset,
        'metadata.max.age.ms': 1_000,
      };
      await using group = await TestGroup.on(cluster, { topics: { [topic]: 1 }, properties });
      // Only one case has every kind of member, to save time.
      const isBroad = kinds === EVERY_STORE && topic === 'longer-largest';
      const running = await joinEach(group, isBroad ? EVERY_KIND : kinds, `running-${topic}`);
      const paused = await joinEach(group, kinds, `paused-${topic}`);
      const stopped = await joinEach(group, WITH_OFFSET_NODES, `restarted-${topic}`);
      await untilPositioned([...running, ...paused, ...stopped]);
      await produceValues(cluster, topic, OLD);
      await untilValue([...running, ...paused, ...stopped], 'old9');
      await stopEach(stopped);
      for (const member of paused) member.connector.pause([{ topic, partition: 0 }]);

      await recreate(topic, fresh);
      const restarted = await joinEach(group, WITH_OFFSET_NODES, `restarted-${topic}`);
      for (const member of paused) member.connector.resume([{ topic, partition: 0 }]);

      const stayed = [...running, ...paused];
      expect(await outcomesOf(stayed, 'last')).toEqual(
        alike(stayed, { values: [...OLD, ...fresh], recreated: [topic] }),
      );
      expect(await outcomesOf(restarted, 'last')).toEqual(
        alike(restarted, { values: fresh, recreated: [topic] }),
      );
      for (const { logged } of [...stayed, ...restarted])
        expect(logged.warnings).toContainEqual(withKeywords(`${topic} … created again`));
    },
  );

  it.concurrent('does not get the old offset from a member that commits and stops right away', async () => {
    const fresh = numbered(20, 'new');
    await using group = await TestGroup.on(cluster, { topics: { late: 1 } });
    await produceValues(cluster, 'late', OLD);
    const paused = await joinEach(group, kinds, 'late');
    await untilValue(paused, 'old9');
    for (const member of paused) member.connector.pause([{ topic: 'late', partition: 0 }]);
    await recreate('late', fresh);
    await Promise.allSettled(paused.map(({ connector }) => connector.commitOffsets()));
    await stopEach(paused);
    const next = await joinEach(group, kinds, 'late');
    await untilValue(next, 'new19');
    const firstValues = next.map(
      (member, n) => [...(paused[n]?.messages ?? []), ...member.messages][OLD.length]?.value,
    );
    expect(firstValues).toEqual(kinds.map(() => 'new0'));
  });

  it.concurrent('is not read from its start a second time', async () => {
    await using group = await TestGroup.on(cluster, { topics: { once: 1 } });
    const readUpTo = async (last: string): Promise<void> => {
      const members = await joinEach(group, kinds, 'once');
      await untilValue(members, last);
      await stopEach(members);
    };
    await produceValues(cluster, 'once', OLD);
    await readUpTo('old9');
    // The new offset equals the old one, and must be written nevertheless.
    await recreate('once', numbered(OLD.length, 'new'));
    await readUpTo('new9');
    await produceValues(cluster, 'once', ['last']);
    const members = await joinEach(group, kinds, 'once');
    expect(await outcomesOf(members, 'last')).toEqual(alike(members, { values: ['last'] }));
  });
});
