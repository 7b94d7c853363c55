import { assertServed } from '../../../lib/cluster/assertServed';
import type { Connect } from '../../../lib/cluster/connectWith';
import { ConnectorError } from '../../../lib/common/errors';
import type { ConnectorConfig } from '../../../lib/config/ConnectorConfig';
import { FakeNetwork, NEVER } from './support/FakeNetwork';
import { pass, registration, settled, signal, viewOf, withFakeTimers, zookeeperOf } from './support/parts';

const refused = new ConnectorError('BROKER_ERROR', 'wrong password');
const SECURED = { 1: registration('SSL://b1:1'), 2: registration('SSL://b2:1') };
const SSL = { 'security.protocol': 'SSL' } as const;

withFakeTimers();

/** Resolves with the warnings. */
async function check(
  connect: Connect,
  registrations: Readonly<Record<number, string>>,
  settings: Partial<ConnectorConfig> = {},
): Promise<string[]> {
  const { cluster, context, warnings } = viewOf({ connect }, settings);
  await cluster.useSession(zookeeperOf(registrations).session, signal);
  await settled(assertServed(cluster, context));
  return warnings;
}

/** The first broker refuses the client. */
function refusing(network: FakeNetwork): Connect {
  return (broker, ending) =>
    broker.host === 'b1' ? Promise.reject(refused) : network.connect(broker, ending);
}

describe('the check whether brokers accept this client', () => {
  it('fails if brokers reject the client for good and none accepts it', async () => {
    await expect(check(refusing(new FakeNetwork(0)), SECURED, SSL)).rejects.toBe(refused);
  });

  it('succeeds if one accepts it, and closes that connection unless it is needed', async () => {
    const network = new FakeNetwork(2);
    await check(refusing(network), SECURED, SSL);
    expect(network.open).toEqual(['b2']);
    await pass(60_000);
    expect(network.open).toEqual([]);
  });

  it.each([{ isDown: true }, { connectMs: NEVER }])(
    'succeeds if brokers are unavailable: %j',
    async (state) => {
      const network = new FakeNetwork(2);
      network.setAll(state);
      await expect(check(network.connect, SECURED, SSL)).resolves.toEqual([]);
    },
  );

  it('succeeds at once if it is aborted while they are silent', async () => {
    const network = new FakeNetwork(2);
    network.setAll({ connectMs: NEVER });
    const { cluster, context } = viewOf(network, SSL);
    await cluster.useSession(zookeeperOf(SECURED).session, signal);
    const stopping = new AbortController();
    const checking = assertServed(cluster, { ...context, signal: stopping.signal });
    await pass(20);
    stopping.abort();
    await expect(checking).resolves.toBeUndefined();
  });

  it('makes no connection with PLAINTEXT, and fails if no listener matches security.protocol', async () => {
    const connect = refusing(new FakeNetwork());
    await expect(check(connect, { 1: registration('PLAINTEXT://b1:1') })).resolves.toEqual([]);
    await expect(check(connect, SECURED)).rejects.toThrow(/no PLAINTEXT listener/);
  });

  it('fails if no broker is registered and no server of bootstrap.servers accepts the client', async () => {
    const settings = { 'bootstrap.servers': 'b1:1' };
    await expect(check(new FakeNetwork().connect, {}, settings)).resolves.toEqual([]);
    await expect(check(new FakeNetwork(0).connect, {}, settings)).rejects.toMatchObject({
      code: 'BROKER_UNREACHABLE',
      message: expect.stringMatching(
        /none of bootstrap\.servers is available: .*connection refused/,
      ) as string,
    });
    const wrong = check(refusing(new FakeNetwork()), {}, settings);
    await expect(wrong).rejects.toMatchObject({ code: 'BROKER_ERROR', cause: refused });
  });

  describe('with only bootstrap servers', () => {
    const settings = { 'bootstrap.servers': 'b1:1,b2:1' };

    it('waits for a slow broker, although another one is down', async () => {
      const network = new FakeNetwork(2);
      network.node(1).isDown = true;
      network.node(2).connectMs = 25_000;
      await check(network.connect, {}, settings);
      expect(network.open).toEqual(['b2']);
    });

    it('replaces a connection that hangs after 10 s', async () => {
      const network = new FakeNetwork(2);
      network.setAll({ connectMs: NEVER });
      setTimeout(() => network.setAll({ connectMs: 0 }), 1_000);
      const startedMs = performance.now();
      await check(network.connect, {}, settings);
      expect(performance.now() - startedMs).toBeCloseTo(10_000, -2);
    });

    it('does not wait for a slow broker after a refusal', async () => {
      const network = new FakeNetwork(2);
      network.setAll({ connectMs: 25_000 });
      await expect(check(refusing(network), {}, settings)).rejects.toMatchObject({ cause: refused });
    });
  });

  it('does not wait for slow brokers that are registered', async () => {
    const network = new FakeNetwork(2);
    network.setAll({ connectMs: 25_000 });
    await check(network.connect, SECURED, SSL);
    expect(network.connections).toEqual([]);
  });

  it('succeeds with a warning if no broker is registered', async () => {
    await expect(check(new FakeNetwork().connect, {})).resolves.toEqual([
      expect.stringContaining('no broker is registered in /brokers/ids'),
    ]);
  });
});
