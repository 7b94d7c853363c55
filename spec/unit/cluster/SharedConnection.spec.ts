import { SharedConnection } from '../../../lib/cluster/SharedConnection';
import { metadataRequest } from '../../../lib/kafka/protocol/metadata';
import { FakeNetwork, NEVER, type FakeNode } from './support/FakeNetwork';
import { pass, settled, signal, withFakeTimers } from './support/parts';

const GIVEN_UP = new Error('given up');

withFakeTimers();

function sharedWith(behaviour: Partial<FakeNode>) {
  const network = new FakeNetwork();
  network.setAll(behaviour);
  const shared = new SharedConnection((ending) => network.connect(network.node(1).endpoint, ending));
  const ask = (ending = signal) =>
    shared.use((connection) => connection.request(metadataRequest('all')), ending);
  const giveUpAfter = async (ms: number): Promise<void> => {
    const ending = new AbortController();
    setTimeout(() => ending.abort(GIVEN_UP), ms);
    await expect(settled(ask(ending.signal))).rejects.toBe(GIVEN_UP);
  };
  return { network, shared, ask, giveUpAfter };
}

describe('a shared connection', () => {
  it('serves the others when one caller gives up', async () => {
    const { shared, ask, giveUpAfter } = sharedWith({ respondMs: 500 });
    const other = ask();
    await giveUpAfter(100);
    await expect(settled(other)).resolves.toMatchObject({ clusterId: 'ours' });
    expect([shared.isUsable, shared.isIdle]).toEqual([true, true]);
  });

  it('is unusable while the response to an abandoned request is overdue', async () => {
    const { shared, giveUpAfter } = sharedWith({ respondMs: 2_000 });
    await giveUpAfter(100);
    expect([shared.isUsable, shared.isIdle]).toEqual([true, false]);
    await pass(1_000);
    expect(shared.isUsable).toBe(false);
    await pass(1_000);
    expect(shared.isUsable).toBe(true);
  });

  it('is kept if it opens long after its caller has given up, whose request is not sent', async () => {
    const { network, shared, giveUpAfter } = sharedWith({ connectMs: 20_000 });
    await giveUpAfter(1_000);
    await pass(60_000);
    expect([shared.isUsable, network.open, network.asked]).toEqual([true, ['b1'], []]);
  });

  it('eventually opens even if every caller gives up before then', async () => {
    const { network, ask, giveUpAfter } = sharedWith({ connectMs: 5_500 });
    for (let caller = 0; caller < 5; caller += 1) await giveUpAfter(1_000);
    await pass(500);
    await ask();
    expect([network.connections.length, jest.getTimerCount()]).toEqual([1, 0]);
  });

  it('does not make later callers wait for an attempt that is stuck', async () => {
    const { network, ask, giveUpAfter } = sharedWith({ connectMs: NEVER });
    for (let caller = 0; caller < 5; caller += 1) await giveUpAfter(1_000);
    // One timer per attempt.
    expect(jest.getTimerCount()).toBe(2);
    network.setAll({ connectMs: 0 });
    await ask();
    expect([network.open, jest.getTimerCount()]).toEqual([['b1'], 0]);
  });

  it('stops connecting once it is retired and has no callers', async () => {
    const { shared, giveUpAfter } = sharedWith({ connectMs: NEVER });
    await giveUpAfter(100);
    shared.retire();
    expect([shared.isClosed, jest.getTimerCount()]).toEqual([true, 0]);
  });

  it('closes after its last caller once it is retired', async () => {
    const { network, shared, ask } = sharedWith({ respondMs: 500 });
    const asking = ask();
    await pass(100);
    shared.retire();
    expect([shared.isUsable, network.open]).toEqual([false, ['b1']]);
    await settled(asking);
    expect(network.open).toEqual([]);
  });

  it.each([{ connectMs: NEVER }, { respondMs: NEVER }])(
    'rejects its callers and leaves no socket or timer when it is closed: %j',
    async (behaviour) => {
      const { network, shared, ask } = sharedWith(behaviour);
      const asking = ask();
      await pass(100);
      shared.close();
      await expect(asking).rejects.toMatchObject({ code: 'BROKER_UNREACHABLE' });
      expect([network.open, jest.getTimerCount()]).toEqual([[], 0]);
    },
  );

  it('is closed if it cannot be opened', async () => {
    const { shared, ask } = sharedWith({ isDown: true });
    await expect(ask()).rejects.toThrow('connection refused');
    expect([shared.isUsable, shared.isClosed]).toEqual([false, true]);
  });
});
