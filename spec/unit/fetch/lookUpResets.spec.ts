import { waitFor } from '../../support/waitFor';
import { FetcherUnderTest, takeAll, values } from './support/parts';
import { ScriptedBroker } from './support/ScriptedBroker';

const NOT_LEADER = 6;

describe.each([0, 1])('a broker that loses leadership after %i offset requests', (answered) => {
  it.each([
    ['does not decide the age of a partition without an offset', 'largest', null],
    ['does not confirm that a position is out of range', 'none', 9],
  ] as const)('%s', async (_, reset, stored) => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker, { 'auto.offset.reset': reset });
    broker.produce('orders', 0, ...values(3));
    Object.defineProperty(broker.log('orders', 0), 'listErrorCode', {
      get: () => (broker.listed.length > answered ? NOT_LEADER : 0),
    });
    const info = t.add(0, { stored });
    jest
      .spyOn(info, 'evidence', 'get')
      .mockReturnValue({ isAdded: false, hasCommitted: true, readSinceMs: 1 });
    t.run();
    await waitFor(() => t.returned.includes(info), { description: 'the search for another leader' });
    expect(broker.listed).toHaveLength(answered + 1);
    expect(takeAll(t.queue)).toEqual([]);
    expect(t.recorded.map(([event]) => event)).not.toContain('offset:reset');
  });
});
