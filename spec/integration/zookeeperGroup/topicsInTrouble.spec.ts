import { silentLogger } from '../../../lib/common/logger';
import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { Producer } from '../../support/produce/Producer';

const READERS = { name: 'readers', properties: { 'client.id': 'member-readers' } };

async function got(group: TestGroup, member: LocalMember, value: string): Promise<void> {
  await group.until(`the message ${value}`, () => member.messages.some((message) => message.value === value));
}

describe('a topic marked for deletion', () => {
  it('is read as long as it exists, as by JVM members, since brokers with deletion disabled ignore the request', async () => {
    await using cluster = await startCluster({ on: 'both', kafka: '0.8.2.2', brokers: 1 });
    await using zookeeper = await cluster.zookeeper();
    await using producer = new Producer({ brokers: cluster.brokers });
    await using group = await TestGroup.on(cluster, { ...READERS, topics: { kept: 1 } });
    await producer.send('kept', 0, [{ value: 'before' }]);
    await zookeeper.create('/admin/delete_topics/kept');
    const member = await group.join();
    await got(group, member, 'before');
    await producer.send('kept', 0, [{ value: 'after' }]);
    await got(group, member, 'after');
    await expect(zookeeper.exists('/admin/delete_topics/kept')).resolves.toBe(true);
  });

  it('is not created again by a member that looks for its leaders during the deletion', async () => {
    await using cluster = await startCluster({
      on: 'both',
      kafka: '0.8.2.2',
      brokers: 2,
      taps: { clients: 'member' },
      brokerProperties: {
        'delete.topic.enable': 'true',
      },
    });
    await using zookeeper = await cluster.zookeeper();
    await using producer = new Producer({ brokers: cluster.brokers });
    await using group = await TestGroup.on(cluster, { ...READERS, topics: { going: 2 } });
    await producer.send('going', 0, [{ value: 'old' }]);
    const member = await group.join();
    await got(group, member, 'old');

    // One of its partitions is on a stopped broker, so the deletion starts but cannot finish.
    await cluster.stopBroker(2);
    await zookeeper.create('/admin/delete_topics/going');
    const tap = cluster.taps.of(1);
    const isAboutAll = ({ topics }: { readonly topics: readonly string[] }): boolean => topics.length === 0;
    const lookUps = async (count: number): Promise<void> => {
      const before = tap.metadataRequests.filter(isAboutAll).length;
      await group.until(
        `${count} metadata requests that name no topic`,
        () => tap.metadataRequests.filter(isAboutAll).length >= before + count,
      );
    };
    await lookUps(3);
    const named = tap.metadataRequests.filter(({ topics }) => topics.includes('going')).length;
    await lookUps(3);
    await cluster.startBroker(2);
    await group.until(
      'the end of the deletion',
      async () => !(await zookeeper.exists('/admin/delete_topics/going')),
    );
    await group.until('no partitions', () => member.owned.length === 0);
    expect(tap.metadataRequests.filter(({ topics }) => topics.includes('going'))).toHaveLength(named);
    await expect(zookeeper.exists('/brokers/topics/going')).resolves.toBe(false);
  });
});

describe('a topic with invalid data in ZooKeeper', () => {
  it.each(['{}', '', 'garbage'])(
    'such as "%s" is logged once, and does not stop members from reading other topics',
    async (data) => {
      await using cluster = await startCluster({ on: 'both', kafka: '0.8.2.2', brokers: 1 });
      await using zookeeper = await cluster.zookeeper();
      await using producer = new Producer({ brokers: cluster.brokers });
      await using group = await TestGroup.on(cluster, { ...READERS, topics: { orders: 1 } });
      await zookeeper.create('/brokers/topics/restored', data);
      await producer.send('orders', 0, [{ value: 'a' }]);
      const warnings: string[] = [];
      const logger = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
      const member = await group.join({ filter: { whitelist: '.*' }, logger });
      await got(group, member, 'a');

      // The new topic causes a rebalance, which reads the invalid node again.
      await cluster.createTopic('more');
      await producer.send('more', 0, [{ value: 'b' }]);
      await got(group, member, 'b');
      expect(warnings.filter((text) => text.includes('/brokers/topics/restored'))).toHaveLength(1);

      await zookeeper.set('/brokers/topics/restored', '{"version":1,"partitions":{"0":[1]}}');
      await group.until('the topic after its node is corrected', () => member.owned.includes('restored/0'));
    },
  );
});
