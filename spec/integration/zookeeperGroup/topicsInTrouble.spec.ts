import { silentLogger } from '../../../lib/common/logger';
import { startCluster, type Started, type TapOptions } from '../../support/cluster/startCluster';
import type { TestCluster, TestClusterOptions } from '../../support/cluster/TestCluster';
import type { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { LocalMember, type LocalMemberOptions } from '../../support/members/LocalMember';
import { Producer } from '../../support/produce/Producer';
import { waitFor } from '../../support/waitFor';

const LIMIT_MS = 90_000;

/** A cluster with a ZooKeeper client and a producer. */
class Scene implements AsyncDisposable {
  readonly cluster: Started<TestCluster>;
  readonly zookeeper: ZookeeperAdmin;
  readonly producer: Producer;

  private constructor(cluster: Started<TestCluster>, zookeeper: ZookeeperAdmin) {
    this.cluster = cluster;
    this.zookeeper = zookeeper;
    this.producer = new Producer({ brokers: cluster.brokers });
  }

  static async start(options: TestClusterOptions & TapOptions): Promise<Scene> {
    const cluster = await startCluster({ on: 'both', ...options });
    return new Scene(cluster, await cluster.zookeeper());
  }

  member(
    group: string,
    options: Pick<LocalMemberOptions, 'topics' | 'filter' | 'logger'>,
  ): Promise<LocalMember> {
    return LocalMember.start({
      zookeeperConnect: this.cluster.zookeeperConnect,
      group,
      properties: { 'client.id': `member-${group}` },
      ...options,
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.producer.close();
    await this.zookeeper.close();
    await this.cluster.stop();
  }
}

async function got(member: LocalMember, values: readonly string[]): Promise<void> {
  await waitFor(() => values.every((value) => member.messages.some((message) => message.value === value)), {
    timeoutMs: LIMIT_MS,
    description: `messages ${values.join(', ')}`,
    details: () => JSON.stringify(member.events.slice(-4)),
  });
}

describe('a topic marked for deletion', () => {
  it('is read as long as it exists, as by JVM members, since brokers with deletion disabled ignore the request', async () => {
    await using scene = await Scene.start({ kafka: '0.8.2.2', brokers: 1 });
    await scene.cluster.createTopic('kept');
    await scene.producer.send('kept', 0, [{ value: 'before' }]);
    await scene.zookeeper.create('/admin/delete_topics/kept');
    await using member = await scene.member('readers', { topics: { kept: 1 } });
    await got(member, ['before']);
    await scene.producer.send('kept', 0, [{ value: 'after' }]);
    await got(member, ['after']);
    await expect(scene.zookeeper.exists('/admin/delete_topics/kept')).resolves.toBe(true);
  });

  it('is not created again by a member that looks for its leaders during the deletion', async () => {
    await using scene = await Scene.start({
      kafka: '0.8.2.2',
      brokers: 2,
      taps: { clients: 'member' },
      brokerProperties: {
        'delete.topic.enable': 'true',
      },
    });
    await scene.cluster.createTopic('going', { partitions: 2 });
    await scene.producer.send('going', 0, [{ value: 'old' }]);
    await using member = await scene.member('readers', { topics: { going: 1 } });
    await got(member, ['old']);

    // One of its partitions is on a stopped broker, so the deletion starts but cannot finish.
    await scene.cluster.stopBroker(2);
    await scene.zookeeper.create('/admin/delete_topics/going');
    const tap = scene.cluster.taps.of(1);
    const isAboutAll = ({ topics }: { readonly topics: readonly string[] }): boolean => topics.length === 0;
    const lookUps = async (count: number): Promise<void> => {
      const before = tap.metadataRequests.filter(isAboutAll).length;
      await waitFor(() => tap.metadataRequests.filter(isAboutAll).length >= before + count, {
        timeoutMs: LIMIT_MS,
        description: `${count} metadata requests that name no topic`,
      });
    };
    await lookUps(3);
    const named = tap.metadataRequests.filter(({ topics }) => topics.includes('going')).length;
    await lookUps(3);
    await scene.cluster.startBroker(2);
    await waitFor(async () => !(await scene.zookeeper.exists('/admin/delete_topics/going')), {
      timeoutMs: LIMIT_MS,
      description: 'the end of the deletion',
    });
    await waitFor(() => member.owned.length === 0, { timeoutMs: LIMIT_MS, description: 'no partitions' });
    expect(tap.metadataRequests.filter(({ topics }) => topics.includes('going'))).toHaveLength(named);
    await expect(scene.zookeeper.exists('/brokers/topics/going')).resolves.toBe(false);
  });
});

describe('a topic with invalid data in ZooKeeper', () => {
  it.each(['{}', '', 'garbage'])(
    'such as "%s" is logged once, and does not stop members from reading other topics',
    async (data) => {
      await using scene = await Scene.start({ kafka: '0.8.2.2', brokers: 1 });
      await scene.cluster.createTopic('orders');
      await scene.zookeeper.create('/brokers/topics/restored', data);
      await scene.producer.send('orders', 0, [{ value: 'a' }]);
      const warnings: string[] = [];
      const logger = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
      await using member = await scene.member('readers', { filter: { whitelist: '.*' }, logger });
      await got(member, ['a']);

      // The new topic causes a rebalance, which reads the invalid node again.
      await scene.cluster.createTopic('more');
      await scene.producer.send('more', 0, [{ value: 'b' }]);
      await got(member, ['b']);
      expect(warnings.filter((text) => text.includes('/brokers/topics/restored'))).toHaveLength(1);

      await scene.zookeeper.set('/brokers/topics/restored', '{"version":1,"partitions":{"0":[1]}}');
      await waitFor(() => member.owned.includes('restored/0'), {
        timeoutMs: LIMIT_MS,
        description: 'the topic after its node is corrected',
      });
    },
  );
});
