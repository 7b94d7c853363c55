import { ZookeeperConsumerConnector } from '../../../lib';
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
import type { LocalMember } from '../../support/members/LocalMember';
import { QUICK_HEARTBEATS } from '../support/ConsumerScene';
import { startScene, type Scene } from '../support/scene';

const HOUR_MS = 3_600_000;
const LEADER_NOT_AVAILABLE = 5;
const MANUAL = { properties: { 'auto.commit.enable': false } };
const IN_GROUPS = EVERY_KIND.filter((kind) => kind !== 'groupless');

function write({ cluster }: Scene, partition: number, value: string, ageMs = 0): void {
  cluster.produce('t', [{ partition, value, timestampMs: Date.now() - ageMs }]);
}

/** Each group reads a new message of this partition, commits only that, and stops. */
async function commitOnly(scene: Scene, members: readonly LocalMember[], partition: number): Promise<void> {
  write(scene, partition, 'committed');
  await untilValue(members, 'committed');
  for (const { connector } of members)
    await connector.commitOffsets([{ topic: 't', partition, nextOffset: 1 }]);
  await stopEach(members);
}

const skipWarningsOf = (members: readonly LocalMember[]): number[] =>
  members.map(({ logged }) => logged.warnings.filter((text) => text.includes('has no offset for t/')).length);

describe.each(['3.9', '4'] as const)(
  'with auto.offset.reset=largest on Kafka %s, all kinds of member',
  (kafka) => {
    const start = (partitions: number): Promise<Scene> =>
      startScene({
        kafka,
        topics: { t: partitions },
        properties: { 'auto.offset.reset': 'largest' },
        ...(kafka === '4' && { brokerProperties: QUICK_HEARTBEATS }),
      });

    it('read a partition that was added while the group was stopped', async () => {
      await using scene = await start(1);
      write(scene, 0, 'history');
      const first = await joinEach(scene.group, EVERY_KIND, 'g');
      await stopEach(first);
      scene.cluster.addPartitions('t', 2);
      write(scene, 1, 'added');
      const second = await joinEach(scene.group, EVERY_KIND, 'g');
      write(scene, 1, 'last');
      expect(await outcomesOf(second, 'last')).toEqual(alike(second, { values: ['added', 'last'] }));
      expect([valuesOf(first), skipWarningsOf(first)]).toEqual([[], first.map(() => 0)]);
    });

    it('read partitions that were added just before a second member joined', async () => {
      await using scene = await start(1);
      write(scene, 0, 'history');
      const first = await joinEach(scene.group, IN_GROUPS, 'g');
      scene.cluster.addPartitions('t', 4);
      for (const partition of [1, 2, 3]) write(scene, partition, String(partition));
      const second = await joinEach(scene.group, IN_GROUPS, 'g');
      const ofGroup = ({ connector }: LocalMember) =>
        valuesOf([...first, ...second].filter((one) => one.connector.groupId === connector.groupId)).sort();
      await untilEach(second, 'three messages', (member) => ofGroup(member).length >= 3);
      expect(second.map(ofGroup)).toEqual(second.map(() => ['1', '2', '3']));
    });

    it('read an added partition although only a later one has an offset', async () => {
      await using scene = await start(1);
      const first = await joinEach(scene.group, EVERY_KIND, 'g', MANUAL);
      await commitOnly(scene, first, 0);
      scene.cluster.addPartitions('t', 3);
      await commitOnly(scene, await joinEach(scene.group, EVERY_KIND, 'g', MANUAL), 2);
      write(scene, 1, 'added');
      const third = await joinEach(scene.group, EVERY_KIND, 'g', MANUAL);
      write(scene, 1, 'last');
      expect(await outcomesOf(third, 'last')).toEqual(alike(third, { values: ['added', 'last'] }));
    });

    it('skip the history of an old partition with a warning, although the first requests fail', async () => {
      await using scene = await start(2);
      write(scene, 1, 'history', HOUR_MS);
      await commitOnly(scene, await joinEach(scene.group, EVERY_KIND, 'g', MANUAL), 0);
      const failed = new Set<unknown>();
      scene.taps.of(1).rewrite('ListOffsets', (response, { header }) => {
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
      const second = await joinEach(scene.group, EVERY_KIND, 'g', MANUAL);
      await untilPositioned(second);
      write(scene, 1, 'last');
      expect(await outcomesOf(second, 'last')).toEqual(alike(second, { values: ['last'] }));
      expect(skipWarningsOf(second)).toEqual(second.map(() => 1));
    });

    it.each([true, false])(
      'give no history to two members that start a new group (automatic commits: %s)',
      async (isAutomatic) => {
        await using scene = await start(2);
        for (const partition of [0, 1]) write(scene, partition, 'history', 1_000);
        const members = await joinEach(scene.group, [...IN_GROUPS, ...IN_GROUPS], 'g', {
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
      await using scene = await start(1);
      const { cluster, group } = scene;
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
  await using scene = await startScene({
    kafka: '4',
    brokers: 2,
    topics: { t: { assignment: [[1], [2]] } },
    properties,
  });
  write(scene, 1, 'history', HOUR_MS);
  await commitOnly(scene, await joinEach(scene.group, EVERY_KIND, 'g'), 0);
  await scene.cluster.stopBroker(2);
  const second = await joinEach(scene.group, EVERY_KIND, 'g');
  await scene.cluster.startBroker(2);
  await untilPositioned(second);
  expect(second.map((member) => member.eventsOf('offset:reset')[0]?.to)).toEqual(second.map(() => 1));
});

it('a member without a group gets no history of an old partition that it selects for the first time', async () => {
  await using scene = await startScene({ topics: { t: 2 } });
  write(scene, 1, 'history');
  const positionIn = async (partition: number): Promise<number | undefined> => {
    await using connector = new ZookeeperConsumerConnector(
      { ...SETTINGS.groupless, 'group.id': 'g', 'bootstrap.servers': scene.group.bootstrapServers },
      { logger: null },
    );
    await connector.createMessageStreams({ t: 1 }, { partitions: [{ topic: 't', partition }] });
    return connector.ownedPartitions()[0]?.nextOffset;
  };
  expect([await positionIn(0), await positionIn(1)]).toEqual([0, 1]);
});
