import type { TopicIdentity } from '../../../lib/cluster/TopicIdentity';
import type { ConnectorConfig } from '../../../lib/config/ConnectorConfig';
import { paths, zookeeperStore } from '../offsets/support/zookeeperStore';
import type { FakeSession } from '../zookeeper/support/FakeSession';
import { FakeNetwork, NEVER } from './support/FakeNetwork';
import {
  idOf,
  pass,
  registration,
  settled,
  signal,
  T0,
  topicOf,
  viewOf,
  withFakeTimers,
  zookeeperOf,
  type ClusterParts,
} from './support/parts';

const BROKER = { 1: registration('PLAINTEXT://b1:1') };
const BOOTSTRAP = { 'bootstrap.servers': 'b1:1' };
const NODE = '/brokers/topics/t';

withFakeTimers();

async function viewIn(
  zookeeper: FakeSession,
  network = new FakeNetwork(),
  settings: Partial<ConnectorConfig> = {},
): Promise<ClusterParts> {
  const view = viewOf(network, settings);
  await view.cluster.useSession(zookeeper.session, signal);
  return view;
}

function putTopic(zookeeper: FakeSession, id: string | null = null): void {
  const fields = { version: 3, partitions: { 0: [1] }, ...(id !== null && { topic_id: idOf(id) }) };
  zookeeper.put(NODE, JSON.stringify(fields), '0x0');
}

/** Checks "t" and writes offset 21, as a commit does. Returns the data of the offset's node. */
async function storedAfterCommit(
  cluster: ClusterParts['cluster'],
  zookeeper: FakeSession,
  identity: TopicIdentity,
): Promise<string | undefined> {
  await settled(cluster.confirmTopics(new Map([['t', identity]])));
  const { store } = zookeeperStore(zookeeper);
  await settled(store.write([{ ...T0, nextOffset: 21, identity }]));
  return zookeeper.nodes.get(paths.offset('t', 0))?.data.toString();
}

describe('the brokers', () => {
  it('are those with a listener for the security protocol, and others are logged and left out', async () => {
    const zookeeper = zookeeperOf({
      1: registration('SSL://a:1'),
      2: registration('PLAINTEXT://b:2'),
      3: 'no JSON',
    });
    const { cluster, warnings } = await viewIn(zookeeper, undefined, { 'security.protocol': 'SSL' });
    for (let look = 0; look < 3; look += 1) {
      expect(await cluster.brokers.all()).toEqual([{ id: 1, host: 'a', port: 1, registrationVersion: 4 }]);
    }
    // Once each, however often they are read.
    expect(warnings.sort()).toEqual([
      expect.stringMatching(/\/brokers\/ids\/2 has no SSL listener.* ignored until/),
      expect.stringMatching(/\/brokers\/ids\/3 is not JSON.* ignored until/),
    ]);
  });

  it('cause an error if none of the registered ones is usable, or none is registered', async () => {
    const { cluster } = await viewIn(zookeeperOf({ 1: registration('SSL://a:1') }));
    await expect(cluster.brokers.all()).rejects.toMatchObject({
      code: 'BROKER_ERROR',
      message: expect.stringMatching(
        /no PLAINTEXT listener, which security.protocol requires; it has SSL/,
      ) as string,
    });
    const none = (await viewIn(zookeeperOf())).cluster.brokers.all();
    await expect(none).rejects.toMatchObject({
      code: 'BROKER_UNREACHABLE',
      context: { path: '/brokers/ids' },
    });
    await expect(none).rejects.toThrow(/chroot.*KRaft\. Only in the last case, set bootstrap\.servers/);
  });

  it('come from bootstrap.servers alone until a broker registers, and then from both sources', async () => {
    const zookeeper = zookeeperOf();
    const { cluster } = await viewIn(zookeeper, undefined, BOOTSTRAP);
    expect(await cluster.brokers.all()).toMatchObject([{ host: 'b1' }]);
    zookeeper.put('/brokers/ids/1', registration('PLAINTEXT://a:1'), '0x2');
    expect(await cluster.brokers.all()).toMatchObject([
      { host: 'b1', registrationVersion: 4 },
      { host: 'a' },
    ]);
  });
});

it('a broker with several listeners is reached at the one that works, which is then tried first', async () => {
  const network = new FakeNetwork();
  const connect = jest.fn(network.connect);
  const endpoints = ['INTERNAL://inside:1', 'EXTERNAL://b1:1'];
  const registered = { version: 4, endpoints, listener_security_protocol_map: { INTERNAL: 'PLAINTEXT', EXTERNAL: 'PLAINTEXT' } }; // prettier-ignore
  const { cluster } = viewOf({ connect }, {});
  await cluster.useSession(zookeeperOf({ 1: JSON.stringify(registered) }).session, signal);
  for (let time = 0; time < 2; time += 1) {
    for (const broker of await cluster.brokers.all()) await settled(cluster.pool.take(broker, signal));
  }
  expect(connect.mock.calls.map(([{ host }]) => host)).toEqual(['inside', 'b1', 'b1']);
});

it('partitions are read from the brokers while none is registered in ZooKeeper, whatever is still stored there', async () => {
  const topic = topicOf('A', [0, 0, 0]);
  const network = new FakeNetwork(1, [{ ...topic, partitions: topic.partitions.toReversed() }]);
  const zookeeper = zookeeperOf();
  putTopic(zookeeper);
  const { cluster } = await viewIn(zookeeper, network, BOOTSTRAP);
  const both = ['t', 'none'];
  expect(Object.fromEntries(await cluster.partitionsOf(both, signal))).toEqual({ t: [0, 1, 2], none: [] });
  expect(await cluster.existingTopics(both)).toEqual(both.map((name) => ({ name, state: 'assumed' })));
  expect(await cluster.partitionsOf([], signal)).toEqual(new Map());
  zookeeper.put('/brokers/ids/1', BROKER[1], '0x2');
  expect(await cluster.partitionsOf(['t'], signal)).toEqual(new Map([['t', [0]]]));
  expect(await cluster.existingTopics(both)).toMatchObject([{ name: 't', state: 'lasting' }]);
  zookeeper.put('/admin/delete_topics/t', '', '0x0');
  expect(await cluster.existingTopics(['t'])).toMatchObject([{ name: 't', state: 'to be deleted' }]);
});

it('a topic whose deletion finishes between two reads counts as deleted, so that no request recreates it', async () => {
  const zookeeper = zookeeperOf(BROKER);
  putTopic(zookeeper);
  zookeeper.put('/admin/delete_topics/t', '', '0x0');
  const { cluster } = await viewIn(zookeeper, new FakeNetwork(1, [topicOf(null, [0])]));
  zookeeper.after = (request) => {
    if (!request.endsWith('topics/t')) return;
    zookeeper.delete('/brokers/topics/t');
    zookeeper.delete('/admin/delete_topics/t');
  };
  expect(await cluster.existingTopics(['t'])).toEqual([]);
});

it.each([
  ['A', '21'],
  ['B', undefined],
])('with KRaft brokers and a slow ZooKeeper, an offset waits for the topic id (%s)', async (id, stored) => {
  const [zookeeper, network] = [zookeeperOf({}), new FakeNetwork(1, [topicOf('A', [0])])];
  const { cluster } = await viewIn(zookeeper, network, BOOTSTRAP);
  await settled(cluster.findLeaders([T0], { signal }));
  const { identity } = cluster.metadata.topic('t');
  await pass(1_000);
  const children = zookeeper.children.bind(zookeeper);
  const connected = new Promise((resolve) => setTimeout(resolve, 4_000));
  zookeeper.children = (path) => connected.then(() => children(path));
  network.setAll({ topics: [topicOf(id, [0])] });
  expect(await storedAfterCommit(cluster, zookeeper, identity)).toBe(stored);
});

describe('a topic in ZooKeeper', () => {
  /** A client that has found the leader of "t". */
  async function reading(id: string | null) {
    const network = new FakeNetwork(1, [topicOf(id, [0])]);
    const zookeeper = zookeeperOf(BROKER);
    putTopic(zookeeper, id);
    const view = await viewIn(zookeeper, network);
    const leader = async () => (await settled(view.cluster.findLeaders([T0], { signal }))).get(T0);
    await leader();
    const recreate = (next: string | null): void => {
      zookeeper.delete(NODE);
      putTopic(zookeeper, next);
    };
    return {
      ...view,
      network,
      zookeeper,
      leader,
      recreate,
      identity: view.cluster.metadata.topic('t').identity,
    };
  }

  it.each([
    [null, null],
    ['A', null],
    ['A', 'B'],
  ])('with id %s counts as recreated if it has a new node with id %s', async (before, after) => {
    const { cluster, events, identity, recreate } = await reading(before);
    recreate(after);
    await pass(1_000);
    const confirm = (): Promise<void> => cluster.confirmTopics(new Map([['t', identity]]));
    await Promise.all([confirm(), confirm()]);
    expect([identity.isGone, events]).toEqual([true, ['topic:recreated t']]);
  });

  it.each([
    ['for a second', false],
    ['until it responds, if the topic may have been deleted', true],
  ])('is checked before a commit, which waits for ZooKeeper %s', async (_, mayBeDeleted) => {
    const { cluster, zookeeper, identity, recreate } = await reading(null);
    const exists = zookeeper.exists.bind(zookeeper);
    const connected = new Promise((resolve) => setTimeout(resolve, 4_000));
    zookeeper.exists = (path) => connected.then(() => exists(path));
    recreate(null);
    if (mayBeDeleted) identity.report('missing');
    else identity.expireConfirmation();
    await settled(cluster.confirmTopics(new Map([['t', identity]])));
    expect(identity.isGone).toBe(mayBeDeleted);
  });

  it.each([
    ['no offset', 'finds it recreated', undefined],
    ['its offset', 'finds it unchanged', '21'],
    ['its offset', 'fails', '21'],
  ] as const)('gets %s in ZooKeeper after a slow check that %s', async (_, outcome, stored) => {
    const { cluster, zookeeper, identity, recreate } = await reading(null);
    const exists = zookeeper.exists.bind(zookeeper);
    const connected = new Promise((resolve) => setTimeout(resolve, 4_000));
    zookeeper.exists = (path) =>
      connected.then(() => (outcome === 'fails' ? Promise.reject(new Error('no access')) : exists(path)));
    if (outcome === 'finds it recreated') recreate(null);
    identity.expireConfirmation();
    expect(await storedAfterCommit(cluster, zookeeper, identity)).toBe(stored);
  });

  it.each(['kept', 'deleted'])(
    'gets no commits while it may have been deleted and ZooKeeper is unreachable (%s)',
    async (fate) => {
      const { cluster, zookeeper, identity } = await reading(null);
      const exists = zookeeper.exists.bind(zookeeper);
      const confirm = (): Promise<void> => settled(cluster.confirmTopics(new Map([['t', identity]])));
      identity.report('missing');
      zookeeper.exists = () => Promise.reject(new Error('no connection'));
      await confirm();
      expect(identity.isContested).toBe(true);
      zookeeper.exists = exists;
      if (fate === 'deleted') zookeeper.delete(NODE);
      await confirm();
      expect(identity.isContested).toBe(false);
    },
  );

  it.each([
    ['A', false],
    ['B', true],
  ])('is compared by its id (%s) if its previous node is unknown', async (id, isGone) => {
    const { cluster, leader, identity, recreate } = await reading('A');
    cluster.metadata.forgetNodes();
    recreate(id);
    await leader();
    expect(identity.isGone).toBe(isGone);
  });

  it('does not count as recreated if its new node has the same id', async () => {
    const { leader, identity, recreate } = await reading('A');
    recreate('A');
    await leader();
    expect(identity.isGone).toBe(false);
  });

  it("does not count as recreated in a copy of ZooKeeper's data", async () => {
    const { cluster, zookeeper, leader, identity, recreate } = await reading(null);
    zookeeper.delete('/brokers/topics');
    zookeeper.put('/brokers/topics', '', '0x0');
    recreate(null);
    await cluster.useSession(zookeeper.session, signal);
    await leader();
    expect(identity.isGone).toBe(false);
  });

  it('does not count as recreated if only the id in its node changes, which is logged', async () => {
    const { network, zookeeper, leader, identity, warnings } = await reading('A');
    putTopic(zookeeper, 'B');
    network.setAll({ topics: [topicOf('B', [0])] });
    await leader();
    await leader();
    expect(identity).toMatchObject({ id: idOf('B'), isGone: false });
    expect(warnings).toEqual([expect.stringContaining('has a new id')]);
  });

  it('counts as recreated even if the brokers report its new id before ZooKeeper does', async () => {
    const { network, leader, identity, recreate } = await reading('A');
    network.setAll({ topics: [topicOf('B', [0])] });
    await leader();
    recreate('B');
    await leader();
    expect(identity.isGone).toBe(true);
  });

  it.each([
    ['A', false],
    ['B', true],
  ])(
    'counts as recreated only if its id changed, when its znode is replaced before the first metadata (new id %s)',
    async (id, isGone) => {
      const zookeeper = zookeeperOf(BROKER);
      const network = new FakeNetwork();
      const { cluster } = await viewIn(zookeeper, network);
      putTopic(zookeeper, 'A');
      await cluster.partitionsOf(['t'], signal);
      const { identity } = cluster.metadata.topic('t');
      const existing = await cluster.existingTopics(['t']);
      zookeeper.delete(NODE);
      putTopic(zookeeper, id);
      network.setAll({ topics: [topicOf(id, [0])] });
      await settled(cluster.refresh(existing, { signal }));
      expect(identity.id).toBe(idOf(id));
      await cluster.partitionsOf(['t'], signal);
      expect(identity.isGone).toBe(isGone);
    },
  );

  it('is not requested from brokers once it is deleted, and its recreation is detected however late', async () => {
    const { cluster, network, zookeeper, leader, identity, recreate } = await reading('A');
    zookeeper.delete(NODE);
    network.asked.length = 0;
    expect(await leader()).toMatchObject({ code: 'BROKER_UNREACHABLE' });
    await cluster.topics(signal);
    expect([network.asked, identity.isGone]).toEqual([[], false]);
    await pass(30 * 24 * 3_600_000);
    await cluster.topics(signal);
    expect(identity.isGone).toBe(false);
    recreate('B');
    await leader();
    expect([identity.isGone, cluster.metadata.topic('t').identity.isRecreated]).toEqual([true, true]);
  });

  it('is reported once if stored offsets show that it was created again', async () => {
    const { cluster, events, identity } = await reading(null);
    cluster.foundRecreated('t');
    cluster.foundRecreated('t');
    expect([identity.isRecreated, identity.isGone, events]).toEqual([true, false, ['topic:recreated t']]);
  });
});

describe('the cluster id in ZooKeeper', () => {
  function naming(id: string, zookeeper = zookeeperOf(BROKER)): FakeSession {
    zookeeper.put('/cluster/id', JSON.stringify({ version: '1', id }), '0x0');
    return zookeeper;
  }

  it('causes brokers with another id to be rejected, until it changes to theirs', async () => {
    const network = new FakeNetwork(1, [topicOf('A', [0])]);
    network.setAll({ clusterId: 'other' });
    const zookeeper = naming('ours');
    const { cluster, events } = await viewIn(zookeeper, network);
    const refresh = (): Promise<void> => settled(cluster.refresh('all', { signal }));
    for (let time = 0; time < 2; time += 1) {
      await expect(refresh()).rejects.toThrow(/belongs to cluster other, not to ours/);
      await pass(60_000);
    }
    expect(events).toEqual([]);
    naming('other', zookeeper);
    await expect(refresh()).rejects.toThrow();
    expect(events).toEqual(['cluster:replaced ours other']);
    await refresh();
  });

  it.each([
    ['other', ['cluster:replaced ours other']],
    ['ours', []],
  ])(
    'that differs in a new session replaces the cluster only if the brokers agree (their id: %s)',
    async (clusterId, expected) => {
      const network = new FakeNetwork();
      const { cluster, events } = await viewIn(naming('ours'), network);
      network.setAll({ clusterId });
      await settled(cluster.useSession(naming('other').session, signal));
      expect([events, network.open]).toEqual([expected, []]);
    },
  );

  it('does not replace the cluster if the client stops while it asks the brokers', async () => {
    const network = new FakeNetwork();
    const { cluster, events } = await viewIn(naming('ours'), network);
    network.setAll({ connectMs: NEVER });
    const stopping = new AbortController();
    setTimeout(() => stopping.abort(new Error('stopped')), 100);
    await expect(settled(cluster.useSession(naming('other').session, stopping.signal))).rejects.toThrow(
      'stopped',
    );
    expect(events).toEqual([]);
  });
});
