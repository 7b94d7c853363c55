import { FakeNetwork, FakeNode, NEVER } from './support/FakeNetwork';
import { pass, settled, signal, T0, topicOf, viewOf, withFakeTimers } from './support/parts';

withFakeTimers();

/** A client that has found the leader of "t". Its bootstrap server is another name for the first broker. */
async function reading(brokers = 1) {
  const network = new FakeNetwork(brokers, [topicOf('A', [5])]);
  network.hosts.set('bootstrap', network.node(1));
  const onReplaced = jest.fn();
  const view = viewOf(network, { 'bootstrap.servers': 'bootstrap:1' });
  view.cluster.listeners.add({ replaced: onReplaced, topicRecreated: () => undefined });
  const leader = async (knownEpoch = -1) => {
    const at = { ...T0, knownEpoch };
    return (await settled(view.cluster.findLeaders([at], { signal }))).get(at);
  };
  await leader();
  const { identity } = view.cluster.metadata.topic('t');
  const confirm = (): Promise<void> => settled(view.cluster.confirmTopics(new Map([['t', identity]])));
  return { ...view, network, onReplaced, leader, identity, confirm };
}

describe('another cluster', () => {
  it('has its brokers rejected, and does not replace ours while one of our brokers responds', async () => {
    const { network, cluster, events, leader } = await reading(2);
    Object.assign(network.node(1), { clusterId: 'other', topics: [topicOf('B', [9])] });
    await expect(cluster.pool.take(network.node(1).endpoint, signal)).rejects.toThrow(
      /belongs to cluster other/,
    );
    for (let time = 0; time < 5; time += 1) {
      expect(await leader()).toMatchObject({ epoch: 5 });
      await pass(10_000);
    }
    expect(events).toEqual([]);
  });

  it('replaces ours if it responds at all our addresses: connections are closed, and topics count as gone', async () => {
    const { network, cluster, events, onReplaced, leader, identity } = await reading(2);
    await cluster.pool.take(network.node(1).endpoint, signal);
    await pass(1);
    network.setAll({ clusterId: 'other', topics: [topicOf('A', [0])] });
    await expect(leader()).rejects.toMatchObject({ retriable: true });
    expect([events, network.open, identity.isGone]).toEqual([['cluster:replaced ours other'], [], true]);
    expect(onReplaced).toHaveBeenCalledTimes(1);
    expect(await leader()).toMatchObject({ epoch: 0, topic: { isGone: false, isRecreated: false } });
  });

  it('behind the bootstrap server replaces ours only after ours has been unreachable for 10 s', async () => {
    const { network, events, leader } = await reading();
    network.setAll({ isDown: true });
    network.hosts.set('bootstrap', Object.assign(new FakeNode(1, [1]), { clusterId: 'other' }));
    await expect(leader()).rejects.toThrow(/belongs to cluster other/);
    expect(events).toEqual([]);
    await pass(10_000);
    await expect(leader()).rejects.toThrow();
    expect(events).toEqual(['cluster:replaced ours other']);
  });
});

describe('the leader of a partition', () => {
  it('is found without the bootstrap server, and without new connections', async () => {
    const { network, leader } = await reading(2);
    network.hosts.delete('bootstrap');
    const connections = network.connections.length;
    for (let time = 0; time < 5; time += 1) expect(await leader()).toMatchObject({ broker: { host: 'b1' } });
    expect([network.connections.length, network.open.sort()]).toEqual([connections, ['b1', 'b2']]);
  });

  it("is rejected if its epoch is older than the position's, until the brokers have reported it for 10 s", async () => {
    const { leader } = await reading();
    expect(await leader(6)).toMatchObject({
      retriable: true,
      message: expect.stringContaining('a former leader') as string,
    });
    await pass(10_000);
    expect(await leader(6)).toMatchObject({ epoch: 5 });
  });

  it('is accepted immediately in a recreated topic, whatever the epoch of the position', async () => {
    const { network, leader } = await reading();
    network.setAll({ topics: [topicOf('B', [0])] });
    expect(await leader(5)).toMatchObject({ epoch: 0, topic: { isRecreated: true } });
  });

  it('is returned as a retriable error if the brokers do not know the topic', async () => {
    const { network, leader } = await reading();
    network.setAll({ topics: [] });
    expect(await leader()).toMatchObject({ retriable: true, context: { ...T0, brokerCode: 3 } });
  });
});

describe('the partitions of topics', () => {
  it.each([
    [29, 'BROKER_ERROR', /TOPIC_AUTHORIZATION_FAILED .*"u": .*Describe and Read permission/],
    [5, 'BROKER_UNREACHABLE', /LEADER_NOT_AVAILABLE .*"u"/],
  ])(
    'are returned for other topics while one topic has error %d, and for all once it recovers',
    async (errorCode, code, text) => {
      const [t, u] = [topicOf('A', [0]), { ...topicOf('B', [0]), name: 'u' }];
      const network = new FakeNetwork(1, [t, { ...u, errorCode, partitions: [] }]);
      const { cluster } = viewOf(network);
      const partitions = async () => Object.fromEntries(await cluster.partitionsOf(['t', 'u'], signal));
      expect(await partitions()).toMatchObject({
        t: [0],
        u: { code, message: expect.stringMatching(text) as string },
      });
      network.setAll({ topics: [t, u] });
      expect(await partitions()).toEqual({ t: [0], u: [0] });
    },
  );

  it('cause an error if no broker responds', async () => {
    const { cluster } = viewOf(new FakeNetwork(0));
    await expect(cluster.partitionsOf(['t'], signal)).rejects.toMatchObject({ code: 'BROKER_UNREACHABLE' });
  });
});

describe('the check of topics before a commit', () => {
  it('detects a recreated topic, but skips a topic that a broker has just confirmed', async () => {
    const { network, identity, confirm } = await reading();
    network.setAll({ topics: [topicOf('B', [0])] });
    await confirm();
    expect(identity.isGone).toBe(false);
    await pass(1_000);
    await confirm();
    expect(identity.isGone).toBe(true);
  });

  it('gives up after a second if the brokers are silent', async () => {
    const { network, identity, confirm } = await reading();
    network.setAll({ respondMs: NEVER });
    identity.expireConfirmation();
    const startedMs = performance.now();
    await confirm();
    expect(performance.now() - startedMs).toBeCloseTo(1_000, -1);
  });
});

it.each([{ respondMs: NEVER }, { isDown: true }, { brokers: [] }])(
  'closing the cluster aborts a look-up and leaves no connection or timer: %j',
  async (behaviour) => {
    const { network, cluster, leader } = await reading(2);
    network.setAll(behaviour);
    setTimeout(() => cluster.close(), 0);
    await expect(leader()).rejects.toMatchObject({ code: 'BROKER_UNREACHABLE' });
    expect([network.open, jest.getTimerCount()]).toEqual([[], 0]);
  },
);
