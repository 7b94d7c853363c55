import { silentLogger } from '../../../lib/common/logger';
import { MemoryBudget } from '../../../lib/stream/memory/MemoryBudget';
import { waitFor } from '../../support/waitFor';
import { brokerWith, until } from './support/consumption';
import { FetcherUnderTest, takeAll } from './support/parts';
import type { ScriptedBroker } from './support/ScriptedBroker';

/** Each fetch brings one message. */
const ONE_MESSAGE = { 'fetch.message.max.bytes': 40 };

describe('the partitions of one fetch can borrow', () => {
  const MESSAGES = 5;
  /** How the backlog of the other fetcher ends, if it does. */
  type Ending = (other: FetcherUnderTest, broker: ScriptedBroker) => Promise<unknown>;

  const catchUp: Ending = (other, broker) =>
    until('a fetch at the end of the log', () => {
      takeAll(other.queue);
      return broker.fetches.at(-1)?.partitions[0]?.offset === MESSAGES;
    });
  const stop: Ending = ({ fetcher, running }) => {
    fetcher.stop();
    return running;
  };

  it.each<[string, Ending | null, number]>([
    ['half of the free memory while another fetcher has a backlog', null, 0.5],
    ['all of it once the other fetcher has caught up', catchUp, 1],
    ['all of it once the other fetcher has stopped', stop, 1],
  ])('%s', async (_, endBacklog, expectedPart) => {
    const budget = new MemoryBudget(1_000_000, silentLogger);
    // With so many partitions, their own shares are small and nearly all of a fetch is borrowed.
    budget.divideAmong(Array.from({ length: 200 }, () => ({ queue: {} })));
    await using otherBroker = await brokerWith(MESSAGES);
    await using other = new FetcherUnderTest(otherBroker, ONE_MESSAGE, undefined, budget);
    other.add(0);
    other.run();
    await until('a full queue', () => other.queue.size === 2);
    await endBacklog?.(other, otherBroker);

    const freeBytes = budget.loanBytes;
    await using broker = await brokerWith(200, 2);
    await using t = new FetcherUnderTest(broker, { 'queued.max.message.chunks': 10 }, undefined, budget);
    for (const partition of [0, 1]) t.add(partition);
    t.run();
    // The first fetch borrows nothing, because only its response shows the backlog.
    const { partitions } = await waitFor(() => broker.fetches[1], { description: 'the second fetch' });
    const requestedBytes = partitions.reduce((sum, { maxBytes }) => sum + maxBytes, 0);
    expect(requestedBytes / freeBytes).toBeCloseTo(expectedPart, 1);
  });
});
