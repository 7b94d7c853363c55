import { startCluster } from '../../support/cluster/startCluster';
import { joinStatic } from '../../support/members/joinStatic';
import { LocalMember } from '../../support/members/LocalMember';
import { zkconsumerWith } from '../../support/zkconsumer';

describe("zkconsumer consume with an application's properties file", () => {
  it('does not replace the static member that has its group.instance.id', async () => {
    await using cluster = await startCluster({ kafka: '4', topics: { orders: 2 } });
    await using application = await joinStatic(cluster.bootstrapServers, 'classic', 'pod-0');
    const memberIds = (): string[] =>
      cluster.describeGroup('classic').members.map(({ memberId }) => memberId);
    const before = memberIds();

    const line = `consume -b ${cluster.bootstrapServers} -G classic -t orders --execute -e`;
    expect(await zkconsumerWith({ 'group.instance.id': 'pod-0' }, line)).toMatchObject({ code: 0 });

    expect(memberIds()).toEqual(before);
    cluster.produce(
      'orders',
      [0, 1].map((partition) => ({ partition, value: 'later' })),
    );
    await application.untilReceived(2);
    expect(application.errors).toEqual([]);
  });

  it('joins beside the member of a ZooKeeper group that has its consumer.id', async () => {
    await using cluster = await startCluster({ topics: { orders: 2 } });
    const { zookeeperConnect } = cluster;
    const properties = { 'consumer.id': 'pod-0' };
    await using application = await LocalMember.start({
      zookeeperConnect,
      group: 'g',
      topics: { orders: 1 },
      properties,
    });

    const line = `consume --zookeeper ${zookeeperConnect} -G g -t orders --execute -e`;
    expect(await zkconsumerWith(properties, line)).toMatchObject({ code: 0 });

    cluster.produce(
      'orders',
      [0, 1].map((partition) => ({ partition, value: 'later' })),
    );
    await application.untilReceived(2);
    expect(application.errors).toEqual([]);
  });

  it('accepts a request for manual commits under a name that a connector refuses, and commits', async () => {
    await using cluster = await startCluster({ topics: { orders: 1 } });
    cluster.produce('orders', ['a', 'b']);
    const file = { autoCommit: false, 'auto.commit.enable': true, 'enable.auto.commit': false };
    const line = `consume --zookeeper ${cluster.zookeeperConnect} -t orders -e`;

    for (const options of ['', ' -G g --dry-run', ' -G g --execute'])
      expect(await zkconsumerWith(file, line + options)).toMatchObject({ code: 0, stdout: 'a\nb\n' });

    expect(cluster.znodes().get('/consumers/g/offsets/orders/0')).toBe('2');
  });
});
