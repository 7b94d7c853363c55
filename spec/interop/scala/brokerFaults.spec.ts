import { freePorts } from '../../support/cluster/freePorts';
import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { JvmMember } from '../../support/jvm/JvmMember';
import { LocalMember } from '../../support/members/LocalMember';
import { ownersOf, rangeOf } from '../../support/ownership';
import { Producer } from '../../support/produce/Producer';
import { ZookeeperTap } from '../../support/proxy/ZookeeperTap';
import { until } from '../support/until';

describe.each([{ kafka: '0.8.2.2' }, { kafka: '3.9.1' }])(
  'a JVM member (0.8.2.2) and one of ours with a broker of Kafka $kafka',
  ({ kafka }) => {
    let cluster: RealCluster;
    let zookeeper: ZookeeperAdmin;
    let producer: Producer;

    beforeAll(async () => {
      // Topic deletion is off by default before 1.0.
      cluster = await startCluster({
        on: 'real',
        kafka,
        brokerProperties: { 'delete.topic.enable': 'true' },
      });
      zookeeper = await cluster.zookeeper();
      producer = new Producer({ brokers: cluster.brokers });
    });

    afterAll(async () => {
      producer.close();
      await zookeeper.close();
      await cluster.stop();
    });

    const optionsOf = (group: string, topic = group) => ({
      zookeeperConnect: cluster.zookeeperConnect,
      group,
      topics: { [topic]: 1 },
      properties: { 'auto.offset.reset': 'smallest', 'auto.commit.interval.ms': '200' } as const,
    });

    /** Resolves when each member owns its range of the topic. */
    async function shared(
      group: string,
      partitions: number,
      members: readonly { readonly consumerId: string }[],
    ): Promise<void> {
      const threads = members.map(({ consumerId }) => `${consumerId}-0`);
      const wanted = [...rangeOf(group, partitions, threads)].sort();
      await until(`owners ${JSON.stringify(wanted)}`, async () => {
        return (
          JSON.stringify([...(await ownersOf(zookeeper, group, [group]))].sort()) === JSON.stringify(wanted)
        );
      });
    }

    /** Sends one message to each partition, and resolves when the members have received each message once. */
    async function everythingOnce(
      topic: string,
      partitions: number,
      members: readonly (JvmMember | LocalMember)[],
    ): Promise<void> {
      const count = (): number => members.reduce((sum, { messages }) => sum + messages.length, 0);
      const before = count();
      for (let partition = 0; partition < partitions; partition += 1) {
        await producer.send(topic, partition, [{ value: 'v' }]);
      }
      await until('one message from each partition', () => count() >= before + partitions);
      const read = members.flatMap(({ messages }) => messages.map((one) => `${one.partition}@${one.offset}`));
      expect(new Set(read).size).toBe(read.length);
      for (const { errors } of members) expect(errors).toEqual([]);
    }

    it('share a topic that is created after both have subscribed', async () => {
      const group = 'later';
      await using jvm = await JvmMember.start(optionsOf(group));
      await using ours = await LocalMember.start(optionsOf(group));
      await expect(zookeeper.exists(`/brokers/topics/${group}`)).resolves.toBe(false);
      await cluster.createTopic(group, { partitions: 3 });
      await shared(group, 3, [jvm, ours]);
      await everythingOnce(group, 3, [jvm, ours]);
    });

    it('differ when their topic is deleted: the JVM member recreates it by requesting its metadata, ours does not', async () => {
      const [theirs, own] = ['doomed-jvm', 'doomed-ours'];
      for (const topic of [theirs, own]) await cluster.createTopic(topic, { partitions: 2 });
      await using jvm = await JvmMember.start(optionsOf(theirs));
      await using tap = await ZookeeperTap.start(cluster);
      await using ours = await LocalMember.start({
        ...optionsOf(own),
        zookeeperConnect: tap.connectString,
      });
      await shared(theirs, 2, [jvm]);
      await shared(own, 2, [ours]);
      await everythingOnce(theirs, 2, [jvm]);
      await everythingOnce(own, 2, [ours]);
      const made = (await zookeeper.get(`/brokers/topics/${theirs}`))?.createdZxid;
      // An invalid registration makes our member keep its partitions and keep looking for their leaders.
      const invalid = `/consumers/${own}/ids/${own}_invalid`;
      await zookeeper.create(invalid, 'not JSON');
      await until('a failed rebalance', () => ours.eventsOf('rebalance:failed').length > 0);
      await cluster.deleteTopic(own); // would fail if our member recreated it
      const looks = (): number => tap.records.filter(({ path }) => path === `/brokers/topics/${own}`).length;
      const before = looks();
      await zookeeper.create(`/admin/delete_topics/${theirs}`);
      await until(
        'the recreated topic',
        async () => {
          const now = await zookeeper.get(`/brokers/topics/${theirs}`);
          return now !== null && now.createdZxid !== made;
        },
        () => jvm.log,
      );
      await until('more look-ups by our member', () => looks() > before + 3);
      expect(ours.owned).toHaveLength(2);
      await expect(zookeeper.exists(`/brokers/topics/${own}`)).resolves.toBe(false);
      await zookeeper.remove(invalid);
      await until('our member to own nothing', () => ours.owned.length === 0);
      await expect(zookeeper.exists(`/brokers/topics/${own}`)).resolves.toBe(false);
    });

    it('continue after a broker restart without a rebalance, and neither lose nor repeat a message', async () => {
      const group = 'bounced';
      await cluster.createTopic(group, { partitions: 4 });
      await using jvm = await JvmMember.start(optionsOf(group));
      await using ours = await LocalMember.start(optionsOf(group));
      await shared(group, 4, [jvm, ours]);
      await everythingOnce(group, 4, [jvm, ours]);
      const claims = (): Promise<(bigint | undefined)[]> =>
        Promise.all(
          [0, 1, 2, 3].map(async (partition) => {
            const node = await zookeeper.get(`/consumers/${group}/owners/${group}/${partition}`);
            return node?.createdZxid;
          }),
        );
      const before = await claims();
      await cluster.stopBroker(1);
      await until('failed fetches', () => ours.eventsOf('fetch:failed').length > 0);
      await cluster.startBroker(1);
      await everythingOnce(group, 4, [jvm, ours]);
      expect(await claims()).toEqual(before);
      await ours.stop();
      await jvm.stop();
      expect(jvm.messages.length + ours.messages.length).toBe(8);
    });

    it('start without a broker: the JVM member claims nothing, ours claims its share, and both share the partitions once a broker is up', async () => {
      const group = 'brokerless';
      await cluster.createTopic(group, { partitions: 4 });
      await cluster.stopBroker(1);
      await until('no broker', async () => (await zookeeper.children('/brokers/ids')).length === 0);
      await using jvm = await JvmMember.start(optionsOf(group));
      await using ours = await LocalMember.start(optionsOf(group));
      await until('our member’s claims', () => ours.owned.length === 2);
      const owners = await ownersOf(zookeeper, group, [group]);
      expect(new Set(owners.values())).toEqual(new Set([`${ours.consumerId}-0`]));
      await cluster.startBroker(1);
      await shared(group, 4, [jvm, ours]);
      await everythingOnce(group, 4, [jvm, ours]);
    });
  },
);

describe('an unusable ZooKeeper', () => {
  it.each([
    { release: '0.8.2.2', says: /IllegalArgumentException: Path length must be > 0/ },
    { release: '1.1.1', says: /ZkNoNodeException/ },
  ] as const)(
    'is an error for $release and for us if the chroot is missing, and neither creates the chroot',
    async ({ release, says }) => {
      await using cluster = await startCluster({ on: 'real', kafka: '0.8.2.2', brokers: 0, chroot: '' });
      const zookeeperConnect = `${cluster.zookeeperConnect}/absent/below`;
      const options = { zookeeperConnect, group: 'g', topics: { t: 1 } };
      await expect(JvmMember.start({ ...options, release })).rejects.toThrow(says);
      const properties = { 'zookeeper.connection.timeout.ms': 1000 };
      await expect(LocalMember.start({ ...options, properties })).rejects.toMatchObject({
        code: 'CHROOT_MISSING',
      });
      await using root = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
      await expect(root.children('/')).resolves.toEqual(['zookeeper']);
    },
  );

  it('is an error for both after zookeeper.connection.timeout.ms if nothing listens at its address', async () => {
    const [port] = await freePorts(1);
    const options = {
      zookeeperConnect: `127.0.0.1:${String(port)}`,
      group: 'g',
      topics: { t: 1 },
      properties: { 'zookeeper.connection.timeout.ms': '1000' } as const,
    };
    await expect(JvmMember.start(options)).rejects.toThrow(
      /ZkTimeoutException: Unable to connect to zookeeper server within timeout: 1000/,
    );
    await expect(LocalMember.start(options)).rejects.toMatchObject({ code: 'ZOOKEEPER_UNREACHABLE' });
  });
});
