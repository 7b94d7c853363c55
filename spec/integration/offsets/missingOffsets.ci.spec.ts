import { ZookeeperConsumerConnector } from '../../../lib';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import { numbered, valuesOf } from '../../support/group/embeddedGroup';
import {
  alike,
  EVERY_KIND,
  joinEach,
  outcomesOf,
  SETTINGS,
  stopEach,
  untilEach,
  untilPositioned,
  untilValue,
} from '../../support/group/everyKind';
import { TestGroup, type TestGroupOptions } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { QUICK_HEARTBEATS } from '../support/coordinatorOptions';
import { bootstrapOnKafka4, TAPPED } from '../support/tappedCluster';

const HOUR_MS = 3_600_000;
const LEADER_NOT_AVAILABLE = 5;
const MANUAL = { properties: { 'auto.commit.enable': false } };
const IN_GROUPS = EVERY_KIND.filter((kind) => kind !== 'groupless');

function write(cluster: Started, partition: number, value: string, ageMs = 0): void {
  cluster.produce('t', [{ partition, value, timestampMs: Date.now() - ageMs }]);
}

/** Each group reads a new message of this partition, commits only that, and stops. */
async function commitOnly(
  cluster: Started,
  members: readonly LocalMember[],
  partition: number,
): Promise<void> {
  write(cluster, partition, 'committed');
  await untilValue(members, 'committed');
  for (const { connector } of members)
    await connector.commitOffsets([{ topic: 't', partition, nextOffset: 1 }]);
  await stopEach(members);
}

const skipWarningsOf = (members: readonly LocalMember[]): number[] =>
  members.map(
    ({ logged }) =>
      logged.warnings.filter((text) => /has no offset for t\/.*up to offset [1-9]/.test(text)).length,
  );

describe.each(['3.9', '4'] as const)(
  'with auto.offset.reset=largest on Kafka %s, all kinds of member',
  (kafka) => {
    const servers = { ...TAPPED, kafka, ...(kafka === '4' && { brokerProperties: QUICK_HEARTBEATS }) };
    const withPartitions = (cluster: Started, partitions: number): TestGroupOptions => ({
      topics: { t: partitions },
      properties: { ...bootstrapOnKafka4(cluster), 'auto.offset.reset': 'largest' },
    });

    it('read a partition that was added while the group was stopped', async () => {
      await using cluster = await startCluster(servers);
      await using group = await TestGroup.on(cluster, withPartitions(cluster, 1));
      write(cluster, 0, 'history');
      const first = await joinEach(group, EVERY_KIND, 'g');
      await stopEach(first);
      cluster.addPartitions('t', 2);
      write(cluster, 1, 'added');
      const second = await joinEach(group, EVERY_KIND, 'g');
      write(cluster, 1, 'last');
      expect(await outcomesOf(second, 'last')).toEqual(alike(second, { values: ['added', 'last'] }));
      expect([valuesOf(first), skipWarningsOf(first)]).toEqual([[], first.map(() => 0)]);
    });

    it('read partitions that were added just before a second member joined', async () => {
      await using cluster = await startCluster(servers);
      await using group = await TestGroup.on(cluster, withPartitions(cluster, 1));
      write(cluster, 0, 'history');
      const first = await joinEach(group, IN_GROUPS, 'g');
      cluster.addPartitions('t', 4);
      for (const partition of [1, 2, 3]) write(cluster, partition, String(partition));
      const second = await joinEach(group, IN_GROUPS, 'g');
      const ofGroup = ({ connector }: LocalMember) =>
        valuesOf([...first, ...second].filter((one) => one.connector.groupId === connector.groupId)).sort();
      await untilEach(second, 'three messages', (member) => ofGroup(member).length >= 3);
      expect(second.map(ofGroup)).toEqual(second.map(() => ['1', '2', '3']));
    });

    it('read an added partition although only a later one has an offset', async () => {
      await using cluster = await startCluster(servers);
      await using group = await TestGroup.on(cluster, withPartitions(cluster, 1));
      const first = await joinEach(group, EVERY_KIND, 'g', MANUAL);
      await commitOnly(cluster, first, 0);
      cluster.addPartitions('t', 3);
      await commitOnly(cluster, await joinEach(group, EVERY_KIND, 'g', MANUAL), 2);
      write(cluster, 1, 'added');
      const third = await joinEach(group, EVERY_KIND, 'g', MANUAL);
      write(cluster, 1, 'last');
      expect(await outcomesOf(third, 'last')).toEqual(alike(third, { values: ['added', 'last'] }));
    });

    it('skip the history of an old partition with a warning, although the first requests fail', async () => {
      await using cluster = await startCluster(servers);
      await using group = await TestGroup.on(cluster, withPartitions(cluster, 2));
      write(cluster, 1, 'history', HOUR_MS);
      await commitOnly(cluster, await joinEach(group, EVERY_KIND, 'g', MANUAL), 0);
      const failed = new Set<unknown>();
      cluster.taps.of(1).rewrite('ListOffsets', (response, { header }) => {
        // A look-up itself asks once more.
        const attempt = [1, 2].map((n) => `${header.clientId} ${n}`).find((one) => !failed.has(one));
        if (attempt === undefined) return undefined;
        failed.add(attempt);
        const topics = response.topics.map((topic) => ({
          ...topic,
          partitions: topic.partitions.map((one) => ({ ...one, errorCode: LEADER_NOT_AVAILABLE })),
        }));
        return { ...response, topics };
      });
      const second = await joinEach(group, EVERY_KIND, 'g', MANUAL);
      await untilPositioned(second);
      write(cluster, 1, 'last');
      expect(await outcomesOf(second, 'last')).toEqual(alike(second, { values: ['last'] }));
      expect(skipWarningsOf(second)).toEqual(second.map(() => 1));
    });

    it.each([true, false])(
      'give no history to two members that start a new group (automatic commits: %s)',
      async (isAutomatic) => {
        await using cluster = await startCluster(servers);
        await using group = await TestGroup.on(cluster, withPartitions(cluster, 2));
        for (const partition of [0, 1]) write(cluster, partition, 'history', 1_000);
        const members = await joinEach(group, [...IN_GROUPS, ...IN_GROUPS], 'g', {
          properties: { 'auto.commit.enable': isAutomatic },
        });
        await untilEach(
          members,
          'one position each',
          ({ connector }) =>
            connector
              .ownedPartitions()
              .map(({ nextOffset }) => nextOffset)
              .join() === '1',
        );
        expect(valuesOf(members)).toEqual([]);
      },
    );

    it('read all of a topic that is replaced while the rebalance listener runs', async () => {
      await using cluster = await startCluster(servers);
      await using group = await TestGroup.on(cluster, withPartitions(cluster, 1));
      cluster.produce('t', numbered(5, 'old'));
      await stopEach(await joinEach(group, EVERY_KIND, 'g'));
      const values = numbered(8, 'new');
      const waiting: (() => void)[] = [];
      let isReplaced = false;
      const members = EVERY_KIND.map((kind) =>
        group.prepare({
          properties: {
            ...SETTINGS[kind],
            'group.id': `g-${kind}`,
            'bootstrap.servers': group.bootstrapServers,
          },
        }),
      );
      const beforeStartingFetchers = (): Promise<void> =>
        new Promise((resolve) => (isReplaced ? resolve() : waiting.push(resolve)));
      for (const { connector } of members) connector.setConsumerRebalanceListener({ beforeStartingFetchers });
      const starting = Promise.all(members.map((member) => member.start()));
      await group.until('all listeners', () => waiting.length === members.length);
      cluster.deleteTopic('t');
      cluster.createTopic('t');
      cluster.produce('t', values);
      isReplaced = true;
      for (const resolve of waiting) resolve();
      await starting;
      expect(await outcomesOf(members, 'new7')).toEqual(alike(members, { values, recreated: ['t'] }));
    });
  },
);

it('all kinds of member skip the history of an old partition whose leader comes back only after their start', async () => {
  const properties = { 'auto.offset.reset': 'largest', ...MANUAL.properties } as const;
  await using cluster = await startCluster({ ...TAPPED, kafka: '4', brokers: 2 });
  await using group = await TestGroup.on(cluster, {
    topics: { t: { assignment: [[1], [2]] } },
    properties: { ...bootstrapOnKafka4(cluster), ...properties },
  });
  write(cluster, 1, 'history', HOUR_MS);
  await commitOnly(cluster, await joinEach(group, EVERY_KIND, 'g'), 0);
  await cluster.stopBroker(2);
  const second = await joinEach(group, EVERY_KIND, 'g');
  await cluster.startBroker(2);
  await untilPositioned(second);
  expect(second.map((member) => member.eventsOf('offset:reset')[0]?.to)).toEqual(second.map(() => 1));
});

it('a member without a group gets no history of an old partition that it selects for the first time', async () => {
  await using cluster = await startCluster(TAPPED);
  await using group = await TestGroup.on(cluster, { topics: { t: 2 } });
  write(cluster, 1, 'history');
  const positionIn = async (partition: number): Promise<number | undefined> => {
    await using connector = new ZookeeperConsumerConnector(
      {
        ...SETTINGS.groupless,
        'group.id': 'g',
        'bootstrap.servers': group.bootstrapServers,
        'auto.offset.reset': 'latest',
      },
      { logger: null },
    );
    await connector.createMessageStreams({ t: 1 }, { partitions: [{ topic: 't', partition }] });
    return connector.ownedPartitions()[0]?.nextOffset;
  };
  expect([await positionIn(0), await positionIn(1)]).toEqual([0, 1]);
});
