import { JvmMember } from '../../support/jvm/JvmMember';
import { LocalMember } from '../../support/members/LocalMember';
import { range } from '../../support/members/readOn';
import { ownersOf } from '../../support/ownership';
import { NODE_EXISTS } from '../../support/proxy/zookeeperFrames';
import { ZookeeperTap } from '../../support/proxy/ZookeeperTap';
import { until } from '../support/until';
import { cluster, producer, useCluster, zookeeper } from '../support/useCluster';

const RETRIES = 4;
/** Long enough to see the first attempt before the last one has ended. */
const BACKOFF_MS = 1000;

useCluster();

const ownerPath = (group: string, topic: string, partition: number): string =>
  `/consumers/${group}/owners/${topic}/${partition}`;

/** Number of times that the member failed to create this node because it existed. */
const conflictsAt = (tap: ZookeeperTap, path: string): number =>
  tap.of('create', path).filter(({ error }) => error === NODE_EXISTS).length;

describe('an owner node that another session holds', () => {
  it('only delays a claim if it disappears between attempts; if it outlasts them all, the JVM member stays without partitions, while ours claims them when the node disappears', async () => {
    const topic = 'held';
    await cluster.createTopic(topic, { partitions: 4 });
    await using tap = await ZookeeperTap.start(cluster);
    const [theirs, ours] = ['held-jvm', 'held-ours'];
    const settings = { 'rebalance.backoff.ms': BACKOFF_MS, 'rebalance.max.retries': RETRIES };
    const texts = { 'rebalance.backoff.ms': String(BACKOFF_MS), 'rebalance.max.retries': String(RETRIES) };
    await using jvm = await JvmMember.start({
      zookeeperConnect: tap.connectString,
      group: theirs,
      topics: { [topic]: 1 },
      properties: texts,
    });
    await using node = await LocalMember.start({
      zookeeperConnect: cluster.zookeeperConnect,
      group: ours,
      topics: { [topic]: 1 },
      properties: settings,
    });
    const failures = (): number => node.eventsOf('rebalance:failed').length;
    const ownedBy = async (group: string): Promise<number> =>
      (await ownersOf(zookeeper, group, [topic])).size;
    const untilOwned = (count: number): Promise<unknown> =>
      until(`${count} owners in both groups`, async () => {
        return (await ownedBy(theirs)) === count && (await ownedBy(ours)) === count;
      });
    await untilOwned(4);

    /** Adds a partition that another session owns, and removes the foreign owner node when `seen` is true. */
    const heldUntil = async (partition: number, seen: () => boolean): Promise<void> => {
      const foreign = await cluster.zookeeper();
      for (const group of [theirs, ours]) {
        await foreign.create(ownerPath(group, topic, partition), `${group}_foreign-0`, { ephemeral: true });
      }
      const adding = cluster.addPartitions(topic, partition + 1);
      try {
        await until('failed attempts', seen, () => `our member failed ${failures()} times\n${jvm.log}`);
        // Both members claim all partitions or none.
        await until('only the foreign owner nodes', async () => {
          return (await ownedBy(theirs)) === 1 && (await ownedBy(ours)) === 1;
        });
      } finally {
        await foreign.close();
        await adding;
      }
    };

    await heldUntil(4, () => conflictsAt(tap, ownerPath(theirs, topic, 4)) >= 1 && failures() >= 1);
    await untilOwned(5);

    const [path, before] = [ownerPath(theirs, topic, 5), failures()];
    await heldUntil(5, () => conflictsAt(tap, path) === RETRIES && failures() >= before + RETRIES + 2);
    await until('our member to own all six partitions', async () => (await ownedBy(ours)) === 6);
    const read = { jvm: jvm.messages.length, ours: node.messages.length };
    for (const partition of range(0, 6)) await producer.send(topic, partition, [{ value: 'v' }]);
    await until('messages of all six partitions at our member', () => node.messages.length === read.ours + 6);
    // The JVM member is registered, but owns nothing, receives nothing and does not retry.
    expect(await ownedBy(theirs)).toBe(0);
    expect(jvm.messages).toHaveLength(read.jvm);
    expect(conflictsAt(tap, path)).toBe(RETRIES);
    await expect(zookeeper.children(`/consumers/${theirs}/ids`)).resolves.toEqual([jvm.consumerId]);
    // Any change that triggers a rebalance revives it.
    await zookeeper.create(
      `/consumers/${theirs}/ids/${theirs}_passer-by`,
      '{"pattern":"static","subscription":{}}',
    );
    await until('the JVM member to own all six partitions', async () => (await ownedBy(theirs)) === 6);
    await until('messages at the JVM member', () => jvm.messages.length === read.jvm + 6);
  });
});

describe('a second member with a consumer.id that is in use', () => {
  const topic = 'twice';
  const idPath = (group: string): string => `/consumers/${group}/ids/${group}_one`;

  beforeAll(() => cluster.createTopic(topic, { partitions: 2 }));

  const optionsOf = (group: string) => ({
    zookeeperConnect: cluster.zookeeperConnect,
    group,
    topics: { [topic]: 1 },
    properties: { 'consumer.id': 'one' } as const,
  });

  /** Runs `act` while the first member has the id, and checks that its nodes stay unchanged. */
  async function whileIdIsInUse(group: string, act: () => Promise<unknown>): Promise<void> {
    const paths = [idPath(group), ...[0, 1].map((partition) => ownerPath(group, topic, partition))];
    const ids = async (): Promise<unknown[]> => {
      const nodes = await Promise.all(paths.map((path) => zookeeper.get(path)));
      return nodes.map((node) => node?.createdZxid);
    };
    await until('the nodes of the first member', async () => (await ids()).every((id) => id !== undefined));
    const before = await ids();
    await act();
    expect(await ids()).toEqual(before);
  }

  it.each(['0.8.2.2', '0.10.2.2'] as const)(
    'fails with CONSUMER_ID_IN_USE if it is ours and the first is a JVM member (%s), once a crashed session would have expired',
    async (release) => {
      const group = `twice-${release}`;
      await using jvm = await JvmMember.start({ ...optionsOf(group), release });
      await using second = new LocalMember(optionsOf(group));
      await whileIdIsInUse(group, async () => {
        await expect(second.connector.createMessageStreams({ [topic]: 1 })).rejects.toMatchObject({
          code: 'CONSUMER_ID_IN_USE',
          context: { path: idPath(group) },
        });
      });
      await jvm.stop();
      // The same connector can try again.
      await expect(second.connector.createMessageStreams({ [topic]: 1 })).resolves.toBeInstanceOf(Map);
    },
  );

  it('waits until our member has left, if it is a JVM member of 0.8.2.2', async () => {
    const group = 'twice-waits';
    await using tap = await ZookeeperTap.start(cluster);
    await using first = await LocalMember.start(optionsOf(group));
    const starting = JvmMember.start({ ...optionsOf(group), zookeeperConnect: tap.connectString });
    starting.catch(() => undefined); // awaited below
    await whileIdIsInUse(group, async () => {
      await until('two attempts to register', () => conflictsAt(tap, idPath(group)) >= 2);
    });
    await first.stop();
    await using second = await starting;
    await until('claims by the second member', () => second.owned.size === 2);
    expect(new Set(second.owned.values())).toEqual(new Set([`${group}_one-0`]));
  });

  it('fails with ZkNodeExistsException if it is a JVM member of 0.10.2.2', async () => {
    const group = 'twice-fails';
    await using first = await LocalMember.start(optionsOf(group));
    await whileIdIsInUse(group, async () => {
      const starting = JvmMember.start({ ...optionsOf(group), release: '0.10.2.2' });
      await expect(starting).rejects.toThrow('ZkNodeExistsException');
    });
    expect(first.eventsOf('session:lost')).toEqual([]);
  });
});
