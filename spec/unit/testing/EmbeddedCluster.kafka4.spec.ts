import { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { writeTopic } from '../../support/cluster/topics';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { committedOf, GROUP_G, numbered, untilReceived, valuesOf } from '../../support/group/embeddedGroup';
import { TestGroup } from '../../support/group/TestGroup';

const HOUR_MS = 3_600_000;

describe('an embedded cluster of Kafka 4', () => {
  it.each(['zookeeper', 'coordinator'] as const)(
    'delivers each message once to a %s group whose members change',
    async (membership) => {
      await using cluster = await startCluster({ kafka: '4', brokers: 2 });
      await using group = await TestGroup.on(cluster, {
        ...GROUP_G,
        membership,
        topics: { t: { partitions: 4, replicas: 2 } },
        properties: { ...GROUP_G.properties, 'bootstrap.servers': cluster.bootstrapServers },
      });
      const values = numbered(24);
      cluster.produce('t', values.slice(0, 8));
      const a = await group.join({ name: 'a' });
      await untilReceived([a], values.slice(0, 8));

      const b = await group.join({ name: 'b' });
      await group.settle(a, b);
      cluster.produce('t', values.slice(8, 16), { compression: 'gzip' });
      await untilReceived([a, b], values.slice(0, 16));

      await a.stop();
      cluster.moveLeader('t', 0, 2);
      cluster.produce('t', values.slice(16));
      await untilReceived([a, b], values);
      await b.stop();

      expect(valuesOf([a, b]).sort()).toEqual([...values].sort());
      expect([...a.errors, ...b.errors]).toEqual([]);
      const inZookeeper = [...cluster.znodes('/consumers/g/offsets/t').values()].slice(1).map(Number);
      expect(membership === 'zookeeper' ? inZookeeper : committedOf(group)).toEqual([6, 6, 6, 6]);
    },
  );

  it('has brokers that neither write to ZooKeeper nor take orders from it', async () => {
    await using cluster = await EmbeddedCluster.start({ kafka: '4', chroot: '/kafka', topics: { t: 1 } });
    expect([...cluster.znodes('/kafka').keys()]).toEqual(['/kafka']);
    expect(cluster.sessions()).toEqual([]);
    await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
    for (const path of ['/config/topics', '/brokers/topics']) await zookeeper.mkdirp(path);
    await writeTopic(zookeeper, 'u', [[1]], {});
    expect(() => cluster.describeTopic('u')).toThrow('Unknown topic');
  });

  it('elects leaders and changes topics while ZooKeeper is stopped', async () => {
    await using cluster = await EmbeddedCluster.start({
      kafka: '4',
      brokers: 2,
      topics: { t: { replicas: 2 } },
    });
    await cluster.stopZookeeper();
    await cluster.stopBroker(1);
    await cluster.startBroker(1);
    cluster.addPartitions('t', 3);
    expect(cluster.describeTopic('t').map(({ leader }) => leader)).toEqual([2, 2, 1]);
  });

  it('writes nothing if a timestamp is further in the future than the topic allows', async () => {
    const config = { 'message.timestamp.after.max.ms': String(3 * HOUR_MS) };
    await using cluster = await EmbeddedCluster.start({ kafka: '4', topics: { t: 2, lenient: { config } } });
    const messages = ['now', { value: 'later', timestampMs: Date.now() + 2 * HOUR_MS }];
    expect(() => cluster.produce('t', messages)).toThrow('t/1 refuses the messages: INVALID_TIMESTAMP');
    expect(cluster.describeTopic('t').map(({ endOffset }) => endOffset)).toEqual([0, 0]);
    expect(cluster.produce('lenient', messages)).toHaveLength(2);
  });

  it('refuses topics with an old message format or with different numbers of replicas', async () => {
    await using cluster = await EmbeddedCluster.start({ kafka: '4', brokers: 2 });
    const config = { 'message.format.version': '0.10.2' };
    expect(() => cluster.createTopic('t', { config })).toThrow('message.format.version');
    expect(() => cluster.createTopic('t', { assignment: [[1, 2], [1]] })).toThrow('equally many replicas');
  });
});
