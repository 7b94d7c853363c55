import { silentLogger } from '../../../lib/common/logger';
import type { Consumption } from '../../../lib/consumption/Consumption';
import { startPeriodicTasks } from '../../../lib/consumption/periodicTasks';
import { configOf, contextOf } from '../fetch/support/parts';

/** The periodic tasks, with a clock that the spec controls. */
function parts(consumption: Partial<Consumption>): { warnings: string[]; end: () => void } {
  const warnings: string[] = [];
  const ending = new AbortController();
  const context = contextOf({
    config: configOf({ 'auto.commit.interval.ms': 1000 }),
    logger: { ...silentLogger, warn: (text) => warnings.push(text) },
    signal: ending.signal,
  });
  const idle: Partial<Consumption> = { unreadStreams: () => [], commitProcessed: () => Promise.resolve() };
  startPeriodicTasks(context, { ...idle, ...consumption } as unknown as Consumption, () => undefined);
  return { warnings, end: () => ending.abort() };
}

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

it('logs a stream that nobody reads once, and again if it has been read in the meantime', async () => {
  let unread = [{ threadId: 'g_a-0', topic: 'orders' }];
  const { warnings, end } = parts({ unreadStreams: () => unread });
  await jest.advanceTimersByTimeAsync(60_000);
  expect(warnings).toEqual([expect.stringContaining('stream g_a-0 of topic "orders"')]);
  unread = [];
  await jest.advanceTimersByTimeAsync(60_000);
  unread = [{ threadId: 'g_a-0', topic: 'orders' }];
  await jest.advanceTimersByTimeAsync(60_000);
  expect(warnings).toHaveLength(2);
  end();
});

it('logs repeated commit failures once, and retries each time', async () => {
  let tries = 0;
  const { warnings, end } = parts({
    commitProcessed: () => {
      tries += 1;
      return Promise.reject(new Error('away'));
    },
  });
  await jest.advanceTimersByTimeAsync(5500);
  expect(tries).toBe(5);
  expect(warnings).toHaveLength(1);
  end();
  await jest.advanceTimersByTimeAsync(5000);
  expect(tries).toBe(5);
});
