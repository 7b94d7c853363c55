import { silentLogger } from '../../../lib/common/logger';
import { SHORT_WAIT_MS } from '../../../lib/fetch/pacing';
import { MemoryBudget } from '../../../lib/stream/memory/MemoryBudget';
import { waitFor } from '../../support/waitFor';
import { feed, infoOf } from '../stream/support/parts';
import { brokerWith, until } from './support/consumption';
import { FetcherUnderTest, takeAll } from './support/parts';
import type { ScriptedBroker, SeenFetch } from './support/ScriptedBroker';

/** Each fetch brings one message. */
const ONE_MESSAGE = { 'fetch.message.max.bytes': 40 };

afterEach(() => jest.restoreAllMocks());

describe('the partitions of a fetch together borrow', () => {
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

it('a fetch that leaves out a starved partition waits for a third of the time since its last chunk', async () => {
  const clock = jest.spyOn(performance, 'now').mockReturnValue(1_000);
  await using broker = await brokerWith(10);
  await using t = new FetcherUnderTest(broker, ONE_MESSAGE);
  t.add(0);
  broker.log('orders', 1);
  t.add(1, { queue: t.newQueue() });
  // Another broker keeps the stream of partition 0 full.
  const neighbour = infoOf(t.queue, { partition: 2 });
  const fillQueue = (): void => {
    for (let chunks = 0; chunks < 3; chunks += 1) feed(neighbour, 1);
  };
  const leavesItOut = ({ partitions }: SeenFetch): boolean =>
    partitions.every(({ partition }) => partition !== 0);
  /** Skips the next fetch, which may have been sent already. */
  const laterWaitMs = async (): Promise<number> => {
    const from = broker.fetches.length + 1;
    const description = 'a fetch without partition 0';
    return (await waitFor(() => broker.fetches.slice(from).find(leavesItOut), { description })).maxWaitMs;
  };
  fillQueue();
  t.run();
  expect(await laterWaitMs()).toBeGreaterThanOrEqual(SHORT_WAIT_MS);

  // It runs out of chunks although it has a backlog, and then gets one more.
  expect(takeAll(t.queue)).toContain('0@0');
  fillQueue();
  expect(await laterWaitMs()).toBe(1);
  clock.mockReturnValue(1_015);
  expect(await laterWaitMs()).toBe(5);
});
