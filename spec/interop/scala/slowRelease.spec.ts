import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import type { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { JvmMember } from '../../support/jvm/JvmMember';
import { JvmProducer } from '../../support/jvm/JvmProducer';
import { LocalMember } from '../../support/members/LocalMember';
import { asText, ownersOf, rangeOf } from '../../support/ownership';
import { report } from '../../support/report';
import { waitFor } from '../../support/waitFor';

const LIMIT_MS = 90_000;
const PARTITIONS = 6;
/** The JVM connector's defaults: it makes its last attempt after 6 s, and throws 2 s later. */
const DEFAULT_RETRIES = { 'zookeeper.sync.time.ms': '2000', 'rebalance.max.retries': '4' };
const GIVEN_UP = /can't rebalance after 4 retries/;

describe('a Node member with a slow application', () => {
  let cluster: RealCluster;
  let zookeeper: ZookeeperAdmin;

  beforeAll(async () => {
    cluster = await startCluster({ on: 'real', kafka: '0.8.2.2', brokers: 1 });
    zookeeper = await cluster.zookeeper();
  });

  afterAll(async () => {
    await zookeeper.close();
    await cluster.stop();
  });

  /**
   * Starts a JVM member "a" and Node members "b" and "c". "b" works on one message until `finish` is called. When "c"
   * leaves, "a" is assigned a partition of "b".
   */
  async function play(
    topic: string,
    drainMs: number,
    whileItWorks: (jvm: JvmMember, slow: LocalMember, finish: () => void) => Promise<void>,
  ): Promise<void> {
    await cluster.createTopic(topic, { partitions: PARTITIONS });
    const options = { zookeeperConnect: cluster.zookeeperConnect, group: topic, topics: { [topic]: 1 } };
    await using jvm = await JvmMember.start({
      ...options,
      properties: { 'consumer.id': 'a', ...DEFAULT_RETRIES },
    });
    await using slow = await LocalMember.start({
      ...options,
      consume: false,
      properties: { 'consumer.id': 'b', 'rebalance.drain.timeout.ms': drainMs },
    });
    await using leaving = await LocalMember.start({ ...options, properties: { 'consumer.id': 'c' } });
    await untilOwned(topic, [jvm, slow, leaving]);
    // Only now: while the JVM member was alone, it could have read and committed everything.
    const { brokers } = cluster;
    await JvmProducer.fill({
      kafka: '0.8.2.2',
      brokers,
      topic,
      partitions: PARTITIONS,
      count: 60,
      valueBytes: 20,
    });
    const loop = slow.stream().messages();
    const first = await loop.next();
    expect(first.done).toBe(false);
    await leaving.stop();
    await whileItWorks(jvm, slow, () => void loop.return?.());
    await slow.stop();
  }

  async function owners(topic: string): Promise<string> {
    return asText(await ownersOf(zookeeper, topic, [topic]));
  }

  async function untilOwned(
    topic: string,
    members: readonly { readonly consumerId: string }[],
  ): Promise<void> {
    const threads = members.map(({ consumerId }) => `${consumerId}-0`);
    const wanted = asText(rangeOf(topic, PARTITIONS, threads));
    await waitFor(async () => (await owners(topic)) === wanted, {
      timeoutMs: LIMIT_MS,
      description: `owners ${wanted}`,
    });
  }

  it('makes a JVM member give up if rebalance.drain.timeout.ms is long enough; the JVM member then owns nothing', async () => {
    await play('slow', 60_000, async (jvm, slow, finish) => {
      const startedMs = performance.now();
      await waitFor(() => GIVEN_UP.test(jvm.log), {
        timeoutMs: LIMIT_MS,
        description: 'the JVM member to give up',
        details: () => jvm.log,
      });
      report(`the JVM member gave up after ${((performance.now() - startedMs) / 1000).toFixed(1)} s`);
      expect(slow.connector.state).toBe('rebalancing');
      finish();
      // Three partitions have no owner node, so nobody reads them.
      const half = asText(
        new Map(
          [...rangeOf('slow', PARTITIONS, ['a', 'b'])].slice(3).map(([at]) => [at, `${slow.consumerId}-0`]),
        ),
      );
      await waitFor(async () => (await owners('slow')) === half && slow.connector.state === 'running', {
        timeoutMs: LIMIT_MS,
        description: `owners ${half}`,
      });
      expect(jvm.owned.size).toBe(0);
      // Any later change in the group makes the JVM member claim again.
      await using another = await LocalMember.start({
        zookeeperConnect: cluster.zookeeperConnect,
        group: 'slow',
        topics: { other: 1 },
      });
      await untilOwned('slow', [jvm, slow]);
      expect(another.owned).toEqual([]);
    });
  });

  it('costs a JVM member only one or two failed attempts with a rebalance.drain.timeout.ms of 2 s, the default beside it', async () => {
    await play('default', 2000, async (jvm, slow, finish) => {
      await untilOwned('default', [jvm, slow]);
      expect(jvm.log).not.toMatch(GIVEN_UP);
      finish();
    });
  });
});
