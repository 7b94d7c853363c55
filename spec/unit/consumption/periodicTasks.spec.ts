import { silentLogger } from '../../../lib/common/logger';
import { Consumption } from '../../../lib/consumption/Consumption';
import { startPeriodicTasks } from '../../../lib/consumption/periodicTasks';
import { builtInCodecs } from '../../../lib/kafka/compression/codecs';
import { drainTimeoutOf } from '../../support/drainTimeoutOf';
import { configOf, contextOf } from '../fetch/support/parts';
import { parts as streamParts } from '../stream/support/messageStreams';

/** The periodic tasks, with a clock that the spec controls. */
function parts(): { consumption: Consumption; warnings: string[]; end: () => void } {
  const warnings: string[] = [];
  const ending = new AbortController();
  const context = contextOf({
    config: configOf({ 'auto.commit.interval.ms': 1000 }),
    logger: { ...silentLogger, warn: (text) => warnings.push(text) },
    signal: ending.signal,
  });
  const consumption = new Consumption(context, builtInCodecs, drainTimeoutOf(context));
  startPeriodicTasks(context, consumption, { check: () => undefined, commitIntervalMs: () => undefined });
  return { consumption, warnings, end: () => ending.abort() };
}

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

it('an unread stream causes one warning, and another only after it has been read in between', async () => {
  const { consumption, warnings, end } = parts();
  const { stream } = streamParts();
  consumption.streams.add(stream);
  await jest.advanceTimersByTimeAsync(60_000);
  expect(warnings).toEqual([expect.stringContaining('stream g_a-0 of topic "orders"')]);
  const loop = stream.messages();
  void loop.next();
  await jest.advanceTimersByTimeAsync(60_000);
  await loop.return?.();
  await jest.advanceTimersByTimeAsync(60_000);
  expect(warnings).toHaveLength(2);
  end();
});

it('logs repeated commit failures once, and retries each time', async () => {
  let tries = 0;
  const { consumption, warnings, end } = parts();
  jest.spyOn(consumption.automaticCommits, 'storeProcessed').mockImplementation(() => {
    tries += 1;
    return Promise.reject(new Error('away'));
  });
  await jest.advanceTimersByTimeAsync(5500);
  expect(tries).toBe(5);
  expect(warnings).toHaveLength(1);
  end();
  await jest.advanceTimersByTimeAsync(5000);
  expect(tries).toBe(5);
});
