import { GroupAdmin } from '../../../lib/admin';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { numbered, valuesOf } from '../../support/group/embeddedGroup';
import { joinAs, untilValue } from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { sessionOf, type LocalMember } from '../../support/members/LocalMember';
import { QUICK_HEARTBEATS } from '../support/coordinatorOptions';
import { KINDS_OF_TIER } from '../support/kindsOfTier';
import { storedIn } from '../support/storedOffsets';
import { bootstrapOnKafka4, TAPPED } from '../support/tappedCluster';

const LARGEST = { 'auto.offset.reset': 'largest' } as const;
const AT = { topic: 't', partition: 0 };

describe.each(['0.8', '4'] as const)(
  'if ZooKeeper loses an offset under a running member (Kafka %s)',
  (kafka) => {
    /** A member that has read 5 messages, and committed 3 of them. */
    async function reading(group: TestGroup<Started>, isAutomatic: boolean): Promise<LocalMember> {
      const member = await group.join({
        properties: { ...LARGEST, 'auto.commit.enable': isAutomatic },
      });
      group.cluster.produce('t', numbered(5));
      await member.untilReceived(5);
      await member.connector.commitOffsets([{ ...AT, nextOffset: 3 }]);
      return member;
    }

    async function loseOffset(group: TestGroup<Started>, member: LocalMember): Promise<void> {
      const { cluster } = group;
      await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
      await zookeeper.remove(group.offset(0));
      cluster.expireSession(sessionOf(member));
    }

    it.each([true, false])(
      'the member warns, and stores its last commit again (automatic commits: %s)',
      async (isAutomatic) => {
        await using cluster = await startCluster({ ...TAPPED, kafka });
        await using group = await TestGroup.on(cluster, {
          topics: { t: 1 },
          properties: bootstrapOnKafka4(cluster),
        });
        const member = await reading(group, isAutomatic);
        await loseOffset(group, member);
        expect(await group.until('the offset', () => storedIn(cluster, group.name))).toBe('3');
        expect(member.logged.warnings).toContainEqual(
          expect.stringContaining('offsets of t/0 have disappeared'),
        );

        await member.stop();
        cluster.produce('t', ['while stopped']);
        const next = await group.join({ properties: LARGEST });
        await untilValue([next], 'while stopped');
        expect(valuesOf([next])).toEqual([...(isAutomatic ? [] : ['3', '4']), 'while stopped']);
      },
    );

    it('that commit does not keep the application from committing after a seek back', async () => {
      await using cluster = await startCluster({ ...TAPPED, kafka });
      await using group = await TestGroup.on(cluster, {
        topics: { t: 1 },
        properties: bootstrapOnKafka4(cluster),
      });
      const member = await reading(group, false);
      member.stream().pause();
      await member.connector.seek({ ...AT, nextOffset: 0 });
      await loseOffset(group, member);
      await group.until('the offset', () => storedIn(cluster, group.name));
      await member.connector.commitOffsets([{ ...AT, nextOffset: 1 }]);
      expect(storedIn(cluster, group.name)).toBe('1');
    });
  },
);

describe.each(KINDS_OF_TIER)(
  'a topic that a member (%s) removes, and adds again after its offsets were deleted',
  (kind) => {
    it.each(['created', 'recreated'])(
      'starts at its end, although it was %s while the member ran',
      async (history) => {
        await using cluster = await startCluster({
          ...TAPPED,
          kafka: '4',
          brokerProperties: QUICK_HEARTBEATS,
        });
        await using group = await TestGroup.on(cluster, {
          topics: { other: 1, ...(history === 'recreated' && { t: 1 }) },
          properties: { ...bootstrapOnKafka4(cluster), ...LARGEST, 'metadata.max.age.ms': 500 },
        });
        const member = await joinAs(group, kind, 'g', { topics: { other: 1, t: 1 } });
        const { connector } = member;
        if (history === 'recreated') cluster.deleteTopic('t');
        cluster.createTopic('t', { partitions: 1 });
        cluster.produce('t', ['read']);
        await untilValue([member], 'read');
        await connector.commitOffsets();
        await connector.removeMessageStreams(['t']);
        cluster.produce('t', ['while removed']);
        const admin = new GroupAdmin({
          'zookeeper.connect': cluster.zookeeperConnect,
          'bootstrap.servers': group.bootstrapServers,
        });
        await admin.deleteOffsets(connector.groupId, ['t'], { execute: true });

        member.consume((await connector.addMessageStreams({ t: 1 })).get('t'));
        await group.until('the start position', () =>
          connector.ownedPartitions().some(({ topic, nextOffset }) => topic === 't' && nextOffset >= 0),
        );
        cluster.produce('t', ['last']);
        await untilValue([member], 'last');
        expect(valuesOf([member])).toEqual(['read', 'last']);
      },
    );
  },
);
