import { BrokerPool } from '../../../lib/cluster/BrokerPool';
import { metadataRequest } from '../../../lib/kafka/protocol/metadata';
import { FakeNetwork, NEVER } from './support/FakeNetwork';
import { pass, settled, signal, withFakeTimers } from './support/parts';

withFakeTimers();

function poolOf(serverTimeoutMs?: number) {
  const network = new FakeNetwork(2);
  const pool = new BrokerPool({
    connect: network.connect,
    timeoutMs: 30_000,
    spareMs: 10_000,
    serverTimeoutMs,
  });
  const ask = (id = 1) => pool.request(network.node(id).endpoint, metadataRequest('all'));
  const take = (id = 1) => pool.take(network.node(id).endpoint, signal);
  return { network, pool, ask, take };
}

describe('look-ups', () => {
  it('share one connection per broker, and get a new one if it is lost', async () => {
    const { network, ask } = poolOf();
    await Promise.all([ask(1), ask(1), ask(2)]);
    await pass(3_600_000);
    await ask(1);
    expect(network.open).toEqual(['b1', 'b2']);
    network.connections[0]?.close();
    await ask(1);
    expect(network.open).toEqual(['b2', 'b1']);
  });

  it('are sent again on a new connection if an idle one is silent', async () => {
    const { network, ask } = poolOf();
    await ask();
    network.setAll({ respondMs: NEVER });
    const asking = ask();
    await pass(100);
    network.setAll({ respondMs: 0 });
    await pass(3_000);
    expect([network.asked.length, network.connections.length, network.open]).toEqual([3, 2, ['b1']]);
    await asking;
  });

  it('do not abort a slow look-up that is ahead of them on the connection', async () => {
    const { network, ask } = poolOf();
    network.setAll({ respondMs: 20_000 });
    const slow = ask();
    await pass(100);
    await settled(Promise.all([slow, ask()]));
    expect(network.connections).toHaveLength(1);
  });

  it('fail after socket.timeout.ms on a new connection', async () => {
    const { network, ask } = poolOf();
    network.setAll({ respondMs: 30_001 });
    await expect(settled(ask())).rejects.toMatchObject({ code: 'BROKER_UNREACHABLE' });
    expect(network.asked).toHaveLength(1);
  });

  it.each([{ connectMs: NEVER }, { respondMs: NEVER }])(
    'of a short-lived client fail immediately for a broker that has already timed out: %j',
    async (behaviour) => {
      const { network, ask } = poolOf(500);
      Object.assign(network.node(1), behaviour);
      const failure: unknown = await settled(ask()).catch((error: unknown) => error);
      expect(failure).toMatchObject({ code: 'BROKER_UNREACHABLE' });
      await expect(ask()).rejects.toBe(failure);
      await expect(ask(2)).resolves.toMatchObject({ clusterId: 'ours' });
    },
  );
});

describe('the pool', () => {
  it('reuses a returned connection for only one caller, and only for the same broker', async () => {
    const { pool, take } = poolOf();
    const first = await take();
    pool.release(first);
    expect(await take(2)).not.toBe(first);
    expect(await take()).toBe(first);
    expect(await take()).not.toBe(first);
    await pass(3_600_000);
    expect(first.closed).toBe(false);
  });

  it('does not hand out a spare connection that has died, and closes one that nobody takes', async () => {
    const { network, pool, take } = poolOf();
    const first = await take();
    pool.release(first);
    first.close();
    const second = await take();
    expect(second.closed).toBe(false);
    pool.release(second);
    await pass(3_600_000);
    expect(network.open).toEqual([]);
  });

  it('disconnects from brokers that are no longer needed, once their requests have finished', async () => {
    const { network, pool, ask } = poolOf();
    network.setAll({ respondMs: 500 });
    const asking = Promise.all([ask(1), ask(2)]);
    pool.keepOnly([network.node(2).endpoint]);
    await settled(asking);
    expect(network.open).toEqual(['b2']);
  });

  it('closes all connections, also one that opens later, and leaves no timer', async () => {
    const { network, pool, ask, take } = poolOf();
    await Promise.all([ask(), take()]);
    pool.release(await take());
    network.node(2).connectMs = 100;
    const late = [take(2), ask(2)];
    const reason = new Error('closed');
    pool.close(reason);
    const results = await settled(Promise.allSettled([...late, ask(), take()]));
    expect(results).toMatchObject([{ reason }, { status: 'rejected' }, { reason }, { reason }]);
    expect([network.open, jest.getTimerCount()]).toEqual([[], 0]);
  });
});
