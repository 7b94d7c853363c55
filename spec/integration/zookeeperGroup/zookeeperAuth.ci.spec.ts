import type { ConnectorConfig } from '../../../lib';
import { lostSessions } from '../../support/checker/excuses';
import { cluster, producer, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { digestOf, ZookeeperAcls } from '../../support/cluster/ZookeeperAcls';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { tracedMember } from '../../support/group/tracedMember';
import { LocalMember, rebalancesOf, sessionOf } from '../../support/members/LocalMember';
import { storedOffset } from '../../support/ownership';
import { SteadyLoad } from '../../support/produce/SteadyLoad';
import { BUSY_MS, waitFor } from '../../support/waitFor';

const CREDENTIALS = 'billing:secret:with colon';
const AUTH = { 'zookeeper.auth': `digest:${CREDENTIALS}` } as const;
const SECURED = { ...AUTH, 'zookeeper.set.acl': true } as const;
/** The ACL for "all for the creator, read for the world". */
const SECURED_ACL = [`digest ${digestOf(CREDENTIALS)}: 31`, 'world anyone: 1'];
const OPEN_ACL = ['world anyone: 31'];
/** The request that sends credentials. */
const AUTH_OP = 'op 100';
const NO_AUTH = -102;

describe.each(['0.8.2.2', '3.9.1'])('with the ZooKeeper of Kafka %s, digest credentials', (kafka) => {
  let acls: ZookeeperAcls;

  // Hooks run in the order in which they are defined, and this one needs the cluster.
  afterAll(async () => {
    await acls[Symbol.asyncDispose]();
  });

  useCluster({ kafka });

  beforeAll(async () => {
    acls = await ZookeeperAcls.connect(cluster.zookeeperConnect, CREDENTIALS);
  });

  /** The ACLs of a node and everything below it, by path. */
  async function aclsBelow(path: string): Promise<Map<string, string[]>> {
    const paths = [...(await zookeeper.tree(path)).keys()];
    return new Map(await Promise.all(paths.map(async (one) => [one, await acls.get(one)] as const)));
  }

  /** Starts a member that must be rejected soon, and resolves with the error. */
  async function rejected(
    group: string,
    topic: string,
    properties: Partial<ConnectorConfig>,
  ): Promise<unknown> {
    await using member = new LocalMember({
      zookeeperConnect: cluster.zookeeperConnect,
      group,
      topics: { [topic]: 1 },
      // A second attempt would come after the limit below.
      properties: { 'rebalance.backoff.ms': 30_000, ...properties },
    });
    const startMs = performance.now();
    const error = await member.connector.createMessageStreams(member.topics).then(
      () => 'no error',
      (cause: unknown) => cause,
    );
    expect(performance.now() - startMs).toBeLessThan(BUSY_MS);
    expect(member.owned).toEqual([]);
    return error;
  }

  it('let only members that have them join a group and take over partitions, while everyone can read its nodes', async () => {
    await using group = await TestGroup.on(cluster, { load: true });
    const properties = { ...SECURED, 'auto.commit.interval.ms': 300 };
    const first = await group.join({ properties });
    await group.settle();
    const second = await group.join({ properties });
    await group.settle();
    const root = `/consumers/${group.name}`;
    await group.until('commits of both', () =>
      [first, second].every((member) => member.eventsOf('offsets:committed').length > 0),
    );
    const found = await aclsBelow(root);
    for (const path of [
      ...[root, `${root}/ids`, `${root}/ids/${first.consumerId}`, `${root}/owners`, `${root}/offsets`],
      ...[0, 1, 2, 3].flatMap((n) => [
        `${root}/owners/${group.topic}/${n}`,
        `${root}/offsets/${group.topic}/${n}`,
      ]),
    ]) {
      expect([path, found.get(path)]).toEqual([path, SECURED_ACL]);
    }
    expect([...found].filter(([, acl]) => String(acl) !== String(SECURED_ACL))).toEqual([]);
    expect(await acls.get('/consumers')).toEqual(OPEN_ACL);

    const before = [first, second].map(rebalancesOf);
    for (const wrong of [{}, { 'zookeeper.auth': 'digest:billing:wrong' }]) {
      const properties = { 'consumer.id': 'stranger', ...wrong };
      const path = `${root}/ids/${group.name}_stranger`;
      const error = await rejected(group.name, group.topic, properties);
      expect(error).toMatchObject({ code: 'NO_AUTH', context: { path } });
      expect(String(error)).toContain(path);
      expect(String(error)).toContain('zookeeper.auth');
      expect(String(error)).not.toContain('wrong');
    }
    expect([first, second].map(rebalancesOf)).toEqual(before);
    await group.settle();

    // The first member's session ends: the other one takes over with the same credentials, and the first one joins
    // again.
    const session = sessionOf(first);
    await cluster.expireSession(session);
    await group.until('a new session', () => sessionOf(first) !== session);
    await group.settle();
    expect(second.eventsOf('session:lost')).toEqual([]);
    await group.leave(first);
    await group.settle();
    expect([...(await aclsBelow(root))].filter(([, acl]) => String(acl) !== String(SECURED_ACL))).toEqual([]);
    group.excuse(lostSessions(first));
    expect(await group.end()).toEqual(FLAWLESS);
    await group.untilStored();
  });

  it('that the root and /consumers require are needed to create a group, but not to join an open one', async () => {
    const topic = 'below';
    await cluster.createTopic(topic, { partitions: 1 });
    await producer.send(topic, 0, [{ value: 'first' }]);
    await zookeeper.mkdirp('/consumers/prepared');
    const parents = ['/', '/consumers'];
    for (const path of parents) await acls.close(path, CREDENTIALS);
    try {
      expect(await rejected('unprepared', topic, {})).toMatchObject({
        code: 'NO_AUTH',
        context: { path: '/consumers/unprepared' },
      });
      for (const [group, properties] of Object.entries({ prepared: {}, unprepared: AUTH })) {
        const { zookeeperConnect } = cluster;
        await using member = await LocalMember.start({
          zookeeperConnect,
          group,
          topics: { [topic]: 1 },
          properties,
        });
        await member.untilReceived(1);
        await member.connector.commitOffsets();
        expect(await storedOffset(zookeeper, group, topic)).toBe('1');
      }
    } finally {
      for (const path of parents) await acls.open(path);
    }
  });

  it('are sent on each connection before any other request', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    const member = await tracedMember(group, 'a', { properties: SECURED });
    await member.start();
    await group.untilOwned(member, [0, 1]);
    const { zookeeper: door } = member;
    const topic = group.topic;
    for (let round = 1; round <= 5; round += 1) {
      door.proxy.cut();
      // Requested after the cut and before the next connection, so it is sent on that one.
      const committing = member.connector.commitOffsets([{ topic, partition: 0, nextOffset: round }]);
      await group.until(
        `connection ${round}`,
        () => member.eventsOf('session:connected').length === round + 1,
      );
      await expect(committing).resolves.toBeUndefined();
    }
    const stored = await zookeeper.get(group.offset(0));
    expect(stored?.data?.toString()).toBe('5');
    const ops = door.records.map(({ op }) => op);
    const connects = ops.flatMap((op, index) => (op === 'connect' ? [index] : []));
    expect(connects.length).toBeGreaterThan(5);
    expect(connects.map((index) => ops[index + 1])).toEqual(connects.map(() => AUTH_OP));
    expect(door.records.filter(({ error }) => error === NO_AUTH)).toEqual([]);
    expect(member.eventsOf('session:lost')).toEqual([]);
    expect(await acls.get(group.offset(0))).toEqual(SECURED_ACL);
  });

  it('that a topic requires and a member lacks make createMessageStreams reject at once with the path of the topic’s node', async () => {
    const topic = 'closed';
    await cluster.createTopic(topic, { partitions: 2 });
    await acls.close(`/brokers/topics/${topic}`, CREDENTIALS);
    for (const properties of [{}, { 'zookeeper.auth': 'digest:billing:wrong' }]) {
      const error = await rejected('outside', topic, properties);
      expect(error).toMatchObject({ code: 'NO_AUTH', context: { path: `/brokers/topics/${topic}` } });
      expect(String(error)).toContain(`/brokers/topics/${topic}`);
      expect(String(error)).toContain('zookeeper.auth');
    }
    // It leaves no registration that others would wait for.
    expect(await zookeeper.children('/consumers/outside/ids')).toEqual([]);
    await using load = new SteadyLoad(cluster, topic, 2);
    await using member = await LocalMember.start({
      zookeeperConnect: cluster.zookeeperConnect,
      group: 'inside',
      topics: { [topic]: 1 },
      properties: AUTH,
    });
    await waitFor(() => new Set(member.messages.map(({ partition }) => partition)).size === 2, {
      timeoutMs: 20_000,
      description: 'messages of both partitions',
    });
    await load.stop();
  });
});
