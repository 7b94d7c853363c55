import { silentLogger } from '../../../../lib/common/logger';
import { WorkFailures } from '../../../../lib/stream/forEach/WorkFailures';
import { parts } from '../support/messageStreams';
import { feed } from '../support/parts';
import { pass, useStoppedClock } from '../support/stoppedClock';

const error = new Error('the database is down');
const fails = (): Promise<never> => Promise.reject(error);

useStoppedClock();

function failingParts(settings: Parameters<typeof parts>[0] = {}) {
  const warn = jest.fn<undefined, [string, object?]>();
  const workFailures = new WorkFailures({ ...silentLogger, warn });
  return { ...parts({ workFailures, ...settings }), warn, totals: workFailures.totals };
}

it('counts failed calls, retries and messages for onFailure, and warns of each kind once in 10 s', async () => {
  const { stream, a, warn, totals } = failingParts();
  const options = { concurrency: 10, order: 'none', retries: 2, retryDelayMs: () => 1 } as const;
  const loop = stream.forEach(fails, { ...options, onFailure: () => undefined });
  for (const count of [10, 1]) {
    feed(a, count);
    for (const ms of [1, 1, 10_000]) await pass(ms);
  }
  stream.close();
  await loop;
  expect(totals).toEqual({ failedCalls: 33, retries: 22, failedMessages: 11 });
  expect(warn.mock.calls).toEqual(
    [
      'processing failed for the message at offset 0 of orders/0, so it is retried',
      'processing failed for the message at offset 0 of orders/0, so it goes to onFailure',
      'processing failed for the message at offset 10 of orders/0, so it is retried (similar warnings suppressed since the last one: 19)',
      'processing failed for the message at offset 10 of orders/0, so it goes to onFailure (similar warnings suppressed since the last one: 9)',
    ].map((text) => [text, { error }]),
  );
});

it('failure warnings for one topic do not suppress those for another', () => {
  const warn = jest.fn<undefined, [string, object?]>();
  const failures = new WorkFailures({ ...silentLogger, warn });
  for (const topic of ['orders', 'orders', 'orders.retry'])
    failures.givingUp({ topic, partition: 0, offset: 0 }, error, 1);
  expect(warn.mock.calls.map(([text]) => text)).toEqual([
    'processing failed for the message at offset 0 of orders/0, so it goes to onFailure',
    'processing failed for the message at offset 0 of orders.retry/0, so it goes to onFailure',
  ]);
});

it('each message of a failed batch counts as a failed message, and a decoding failure does not count as a failed call', async () => {
  const { stream, a, totals } = failingParts({
    valueDecoder: (bytes, { offset }) => (offset === 5 ? (JSON.parse('{') as Buffer) : bytes),
  });
  feed(a, 6);
  const loop = stream.forEachBatch(fails, { onFailure: () => undefined });
  await pass();
  stream.close();
  await loop;
  expect(totals).toEqual({ failedCalls: 1, retries: 0, failedMessages: 6 });
});

it('failures are not counted or logged after an abort or a seek', async () => {
  const { stream, a, b, warn, totals } = failingParts();
  const ending = new AbortController();
  feed(a, 1);
  feed(b, 1);
  const work = ({ partition }: { partition: number }): Promise<never> => {
    if (partition === 0) a.seek(7);
    else ending.abort();
    return fails();
  };
  await stream.forEach(work, { retries: 1, onFailure: () => undefined, signal: ending.signal });
  expect([totals, warn.mock.calls]).toEqual([{ failedCalls: 0, retries: 0, failedMessages: 0 }, []]);
});
