import { Deadline } from '../../../../lib/common/Deadline';
import { ZookeeperAccess } from '../../../../lib/group/standalone/ZookeeperAccess';
import { GroupPaths } from '../../../../lib/zookeeper/paths';
import { clusterOf, configOf, contextOf } from '../../fetch/support/parts';
import { METADATA } from '../../kafka/support/FakeBroker';
import { lasting } from '../../offsets/support/kafkaStoreOf';
import { APIS, ScriptedCoordinator } from '../../offsets/support/ScriptedCoordinator';
import { FakeSession } from '../../zookeeper/support/FakeSession';

describe('a member without a group that connects through ZooKeeper', () => {
  it.each([false, true])(
    'refreshes its offset in Kafka until the group has members (dual commit: %s)',
    async (isDual) => {
      // With this version of Metadata, nobody asks for the id of the cluster.
      const apis = APIS.map(([key, min, max]) => [key, min, key === METADATA ? 1 : max] as const);
      await using coordinator = await ScriptedCoordinator.start({ apis });
      coordinator.stored = () => ({ offset: 7, errorCode: 0 });
      const fake = new FakeSession();
      const cluster = clusterOf([coordinator]);
      cluster.useSession = cluster.confirmTopics = () => Promise.resolve();
      cluster.existingTopics = lasting;
      const config = configOf({
        'group.id': 'g',
        'group.membership': 'none',
        'offsets.storage': 'kafka',
        'dual.commit.enabled': isDual,
      });
      const access = new ZookeeperAccess(contextOf({ config }), {
        cluster,
        openSession: () => Promise.resolve(fake.session),
        trigger: () => undefined,
      });
      const refresh = () =>
        access.offsets.refresh?.([{ topic: 't', partition: 0, isDue: () => true }], new Deadline(60_000));
      try {
        await access.connect();
        expect(access.offsets.forgets).toBe(true);
        await refresh();
        fake.put(new GroupPaths('g').id('g_a'), '', '0x2');
        await expect(refresh()).rejects.toMatchObject({ code: 'GROUP_ACTIVE' });
        const commits = coordinator.asked.filter((text) => text.startsWith('OffsetCommit'));
        expect(commits).toEqual([expect.stringContaining('t/0=7')]);
      } finally {
        access.offsets.close();
        cluster.close();
      }
    },
  );
});
