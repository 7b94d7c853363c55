import { BrokerPool } from '../../../lib/cluster/BrokerPool';
import { ClusterIdentity } from '../../../lib/cluster/ClusterIdentity';
import { KnownBrokers } from '../../../lib/cluster/KnownBrokers';
import { requestMetadata, type MetadataQuery } from '../../../lib/cluster/requestMetadata';
import { FakeNetwork, NEVER } from './support/FakeNetwork';
import { settled, signal, topicOf, withFakeTimers } from './support/parts';

const TOPICS = [topicOf('A', [0])];

withFakeTimers();

/** A client that asks these hosts in this order. */
function clientOf(network: FakeNetwork, hosts = ['b1']) {
  const pool = new BrokerPool({ connect: network.connect, timeoutMs: 30_000, spareMs: 10_000 });
  const brokers = new KnownBrokers(
    pool,
    hosts.map((host) => ({ host, port: 1 })),
    () => null,
  );
  brokers.inOrderToTry = (all) => [...all];
  const sources = { pool, brokers, identity: new ClusterIdentity(), startingMs: 2_000 };
  return async (query: Partial<MetadataQuery> = {}) => {
    const defaults = { topics: ['t'], mayBeAbsent: false, isFirst: false, wanted: () => 1, signal };
    const { views, isComplete } = await settled(requestMetadata(sources, { ...defaults, ...query }));
    return { from: views.map(({ from }) => from.host), isComplete, topics: views[0].topics };
  };
}

describe('metadata', () => {
  it('comes from the next broker if one has just started', async () => {
    const network = new FakeNetwork(2, TOPICS);
    Object.assign(network.node(1), { brokers: [], topics: [] });
    expect(await clientOf(network, ['b1', 'b2'])()).toMatchObject({ from: ['b2'], topics: TOPICS });
  });

  it('is requested again, with pauses and a deadline, while no broker knows any brokers', async () => {
    const network = new FakeNetwork(1, TOPICS);
    network.setAll({ brokers: [] });
    const ask = clientOf(network);
    await expect(ask()).rejects.toThrow(/b1:1 has no metadata yet/);
    expect(network.asked.length).toBeLessThan(20);
    setTimeout(() => network.setAll({ brokers: [1] }), 1_000);
    expect(await ask()).toMatchObject({ topics: TOPICS });
    expect(network.connections).toHaveLength(1);
  });

  it("without topics is requested four times before it is accepted, but only in a client's first look-up", async () => {
    const network = new FakeNetwork();
    const ask = clientOf(network);
    await ask({ isFirst: true });
    expect(network.asked).toHaveLength(4);
    await ask();
    expect(network.asked).toHaveLength(5);
  });

  it.each([
    [3, true, 'b1 all'],
    [3, false, 'b1 t'],
    [4, true, 'b1 t'],
  ])('never creates a topic (version %d, may be absent: %s)', async (metadataVersion, mayBeAbsent, asked) => {
    const network = new FakeNetwork();
    network.setAll({ metadataVersion });
    await clientOf(network)({ mayBeAbsent });
    expect(network.asked).toEqual([asked]);
  });

  it('comes from as many brokers as are wanted', async () => {
    const ask = clientOf(new FakeNetwork(4, TOPICS));
    expect(await ask({ wanted: () => 3 })).toMatchObject({ from: ['b1', 'b2', 'b3'], isComplete: true });
  });

  it.each([{ isDown: true }, { respondMs: NEVER }, { brokers: [] }, { clusterId: 'other' }])(
    'is incomplete if another broker has %j',
    async (behaviour) => {
      const network = new FakeNetwork(3, TOPICS);
      Object.assign(network.node(2), behaviour);
      expect(await clientOf(network)({ wanted: () => 3 })).toMatchObject({
        from: ['b1', 'b3'],
        isComplete: false,
      });
    },
  );

  it('is ignored if it comes from a broker that the others no longer list', async () => {
    const network = new FakeNetwork(2, TOPICS);
    network.node(2).brokers = [2];
    expect(await clientOf(network)({ wanted: () => 2 })).toMatchObject({ from: ['b2'] });
  });

  it('counts only once if a bootstrap server is a broker under another name', async () => {
    const network = new FakeNetwork(2, TOPICS);
    network.hosts.set('balancer', network.node(1));
    expect(await clientOf(network, ['balancer'])({ wanted: () => 2 })).toMatchObject({ from: ['b1', 'b2'] });
  });

  it('is incomplete while a broker is slow to connect, and the next request uses that connection', async () => {
    const network = new FakeNetwork(2, TOPICS);
    network.node(2).connectMs = 1_200;
    const ask = clientOf(network);
    expect(await ask({ wanted: () => 2 })).toMatchObject({ isComplete: false });
    await jest.advanceTimersByTimeAsync(30_000);
    expect(await ask({ wanted: () => 2 })).toMatchObject({ isComplete: true });
    expect(network.connections).toHaveLength(2);
  });
});
