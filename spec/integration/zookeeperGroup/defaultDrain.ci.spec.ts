import { GroupAdmin } from '../../../lib/admin';
import { startCluster } from '../../support/cluster/startCluster';
import { ZookeeperAcls } from '../../support/cluster/ZookeeperAcls';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { TestGroup } from '../../support/group/TestGroup';
import {
  hangInFirstMessage,
  joinWithDefaults,
  type DefaultMember,
} from '../../support/members/joinWithDefaults';
import type { LocalMember } from '../../support/members/LocalMember';
import { LONG_TIMEOUT } from '../../support/zkconsumer';

/** The default number of attempts, after which `createMessageStreams` normally resolves. */
const MAX_RETRIES = 4;
const QUICK_RETRIES = { 'rebalance.backoff.ms': 50 };
const LONG_DRAIN = { 'rebalance.drain.timeout.ms': 200_000 };

function failuresOf(member: LocalMember): number {
  return member.eventsOf('rebalance:failed').length;
}

function ownedBy({ connector }: DefaultMember): number[] {
  return connector.ownedPartitions().map(({ partition }) => partition);
}

describe('a member of a ZooKeeper group with default settings', () => {
  it.concurrent(
    'keeps a partition for longer than 2 s while it finishes a message, and says so in a shutdown',
    async () => {
      await using cluster = await startCluster();
      await using group = await TestGroup.on(cluster, { partitions: 1 });
      cluster.produce(group.topic, ['slow', 'next']);
      const slow = await joinWithDefaults(group, 'a');
      const other = await group.join({ name: 'b' });
      const loop = slow.stream.messages();
      await loop.next();

      const ending = slow.connector.shutdown();
      await group.until('a warning', () => slow.logged.some((text) => text.includes('shutdown()')));
      expect(slow.logged.at(-1)).toMatch(/^shutdown\(\) is still waiting for a message .* \(25000\)/);
      expect(ownedBy(slow)).toEqual([0]);
      await Promise.all([loop.next(), ending]);

      await other.untilReceived(1);
      expect(other.messages.map(({ value }) => value)).toEqual(['next']);
    },
  );

  it.concurrent('gives up after 2 s beside a member that has not announced itself', async () => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { partitions: 1 });
    await using zookeeper = await ZookeeperAdmin.connect(group.zookeeperConnect);
    cluster.produce(group.topic, ['slow']);
    const slow = await joinWithDefaults(group, 'b');
    await using _ = await hangInFirstMessage(slow);

    const registration = {
      version: 1,
      subscription: { [group.topic]: 1 },
      pattern: 'static',
      timestamp: '1',
    };
    await zookeeper.create(group.paths.id(`${group.name}_a`), JSON.stringify(registration), {
      ephemeral: true,
    });

    await group.until('the release', () => ownedBy(slow).length === 0);
    expect(slow.logged).toContainEqual(expect.stringMatching(/takes longer than 2000 ms, .* beside Scala/));
  });

  it.concurrent(
    'announces itself with an empty ephemeral node, which the admin tools ignore and delete',
    async () => {
      await using cluster = await startCluster();
      await using group = await TestGroup.on(cluster);
      await using zookeeper = await ZookeeperAdmin.connect(group.zookeeperConnect);
      const admin = new GroupAdmin({ 'zookeeper.connect': group.zookeeperConnect }, LONG_TIMEOUT);
      const { connector } = await joinWithDefaults(group, 'a');
      const folder = `/consumers/${group.name}/patient`;

      const { ephemeralOwner } = (await zookeeper.get(group.paths.id(connector.consumerId))) ?? {};
      expect(await zookeeper.get(`${folder}/${group.name}_a`)).toMatchObject({ data: null, ephemeralOwner });
      expect(await admin.describeGroup(group.name)).toMatchObject({ members: 1 });

      await connector.shutdown();
      expect(await zookeeper.children(folder)).toEqual([]);
      await admin.deleteGroup(group.name);
      expect(await zookeeper.exists(group.paths.root)).toBe(false);
    },
  );

  it.concurrent('consumes, and warns, if an ACL forbids its announcement', async () => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { partitions: 1 });
    await using zookeeper = await ZookeeperAdmin.connect(group.zookeeperConnect);
    await using acls = await ZookeeperAcls.connect(group.zookeeperConnect, 'operator:secret');
    await zookeeper.mkdirp(group.paths.announcements);
    await acls.close(group.paths.announcements, 'operator:secret');

    const member = await joinWithDefaults(group, 'a');

    expect(ownedBy(member)).toEqual([0]);
    expect(member.logged.filter((text) => text.includes('ACL'))).toEqual([
      expect.stringContaining(`an ACL forbids creating ${group.paths.announcements}/`),
    ]);
  });

  it.concurrent('says that its shutdown waits for the servers', async () => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { partitions: 1 });
    const { connector, logged } = await joinWithDefaults(group, 'a');
    cluster.network.delay(1_500, { server: 'zookeeper' });
    await connector.shutdown();
    expect(logged).toContainEqual(expect.stringContaining('shutdown() is still waiting for the servers'));
  });
});

describe('createMessageStreams', () => {
  it.concurrent.each(['eager', 'cooperative'] as const)(
    'with rebalance.protocol=%s waits beyond the default number of attempts while the owner drains',
    async (protocol) => {
      await using cluster = await startCluster();
      await using group = await TestGroup.on(cluster, { partitions: 1 });
      cluster.produce(group.topic, ['slow']);
      const hanging = await hangInFirstMessage(
        await joinWithDefaults(group, 'b', { properties: LONG_DRAIN }),
      );
      const properties = { ...QUICK_RETRIES, ...LONG_DRAIN, 'rebalance.protocol': protocol };
      const joining = group.prepare({ name: 'a', properties });

      const ownedAtStart = joining.start().then(({ owned }) => owned);
      await group.until('more attempts', () => failuresOf(joining) > MAX_RETRIES + 1);
      await hanging[Symbol.asyncDispose]();

      expect(await ownedAtStart).toEqual([`${group.topic}/0`]);
    },
  );

  it.concurrent.each([
    {
      why: 'the user has set their number',
      attempts: 2,
      properties: { 'rebalance.max.retries': 2 },
      owned: 0,
    },
    {
      why: 'a cooperative member has some partitions',
      attempts: MAX_RETRIES,
      properties: { 'rebalance.protocol': 'cooperative' } as const,
      owned: 1,
    },
  ])('does not wait for more attempts if $why', async ({ attempts, properties, owned }) => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { partitions: 1 });
    await group.createTopics({ free: 1 });
    cluster.produce(group.topic, ['slow']);
    await using _ = await hangInFirstMessage(await joinWithDefaults(group, 'b', { properties: LONG_DRAIN }));

    const joining = group.prepare({
      name: 'a',
      topics: { [group.topic]: 1, free: 1 },
      properties: { ...QUICK_RETRIES, ...LONG_DRAIN, ...properties },
    });
    await joining.start();

    expect(failuresOf(joining)).toBeGreaterThanOrEqual(attempts);
    expect(joining.owned).toHaveLength(owned);
  });

  it.concurrent.each([
    ["a migration's lock", 'coordinator'],
    ['a foreign owner', 'g_scala-0'],
  ])('does not wait for more attempts behind %s', async (_, owner) => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { partitions: 1 });
    await using zookeeper = await ZookeeperAdmin.connect(group.zookeeperConnect);
    await zookeeper.mkdirp(group.paths.ownersOf(group.topic));
    await zookeeper.create(group.owner(0), owner, { ephemeral: true });

    const member = await group.join({ properties: { ...QUICK_RETRIES, ...LONG_DRAIN } });

    expect(failuresOf(member)).toBe(MAX_RETRIES);
    expect(member.owned).toEqual([]);
  });

  it.concurrent('stops waiting for an announced owner that outlasts the drain timeout', async () => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { partitions: 1 });
    cluster.produce(group.topic, ['slow']);
    await using _ = await hangInFirstMessage(await joinWithDefaults(group, 'b', { properties: LONG_DRAIN }));

    const member = await group.join({
      name: 'a',
      properties: { ...QUICK_RETRIES, 'rebalance.drain.timeout.ms': 0 },
    });

    expect(member.owned).toEqual([]);
    expect(member.logged.warnings).toContainEqual(expect.stringContaining('the rebalance keeps failing'));
  });
});

// With auto.offset.reset=latest, a message that is written after the call has resolved would otherwise be skipped.
it('addMessageStreams waits beyond the default number of attempts while an owner drains', async () => {
  await using cluster = await startCluster();
  await using group = await TestGroup.on(cluster, { partitions: 1 });
  await group.createTopics({ first: 1, added: 1 });
  cluster.produce(group.topic, ['slow']);
  const properties = { ...QUICK_RETRIES, ...LONG_DRAIN };
  const member = await group.join({ name: 'a', topics: { first: 1 }, properties });
  const hanging = await hangInFirstMessage(await joinWithDefaults(group, 'b', { properties: LONG_DRAIN }));
  const failuresBefore = failuresOf(member);

  const ownedAtEnd = member.connector
    .addMessageStreams({ [group.topic]: 1, added: 1 })
    .then(() => member.owned);
  await group.until('more attempts', () => failuresOf(member) > failuresBefore + MAX_RETRIES + 1);
  await hanging[Symbol.asyncDispose]();

  expect(await ownedAtEnd).toContain('added/0');
});
