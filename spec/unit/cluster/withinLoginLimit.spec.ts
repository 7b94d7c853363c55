import type { Connect } from '../../../lib/cluster/connectWith';
import { ConnectorError } from '../../../lib/common/errors';
import { TooManyLogins } from '../../../lib/kafka/connection/logIn';
import { FakeNetwork } from './support/FakeNetwork';
import { pass, settled, signal, viewOf, withFakeTimers } from './support/parts';

const TOO_MANY = new TooManyLogins('b1:1', 'Too many connects');

withFakeTimers();

function refusing(times: number, refusal: Error, serverTimeoutMs?: number) {
  const network = new FakeNetwork();
  const triedMs: number[] = [];
  const connect: Connect = (broker, ending) =>
    triedMs.push(performance.now()) <= times ? Promise.reject(refusal) : network.connect(broker, ending);
  const { cluster } = viewOf(
    { connect },
    undefined,
    serverTimeoutMs === undefined ? {} : { serverTimeoutMs },
  );
  return { triedMs, take: (ending = signal) => cluster.pool.take(network.node(1).endpoint, ending) };
}

describe('a login that is refused by the rate limit of a broker', () => {
  it('is repeated after pauses of 1 to 2 s', async () => {
    const { triedMs, take } = refusing(3, TOO_MANY);
    await expect(settled(take())).resolves.toMatchObject({ closed: false });
    const pausesMs = triedMs.slice(1).map((ms, at) => ms - (triedMs[at] ?? NaN));
    expect(pausesMs.map((ms) => ms >= 1_000 && ms <= 2_000)).toEqual([true, true, true]);
  });

  it.each([
    ['a connector', undefined, 30_000],
    ['a GroupAdmin', 5_000, 5_000],
  ])('fails when the timeout of %s is used up', async (_, serverTimeoutMs, limitMs) => {
    const { triedMs, take } = refusing(Infinity, TOO_MANY, serverTimeoutMs);
    await expect(settled(take())).rejects.toBe(TOO_MANY);
    const tookMs = Math.max(...triedMs) - Math.min(...triedMs);
    expect(tookMs).toBeGreaterThanOrEqual(limitMs - 2_000);
    expect(tookMs).toBeLessThanOrEqual(limitMs);
  });

  it('fails immediately if the attempt is aborted', async () => {
    const ending = new AbortController();
    const taking = refusing(Infinity, TOO_MANY).take(ending.signal);
    await pass(100);
    ending.abort();
    await expect(taking).rejects.toBe(TOO_MANY);
    expect(jest.getTimerCount()).toBe(0);
  });
});

it('a login with wrong credentials is not repeated', async () => {
  const wrong = new ConnectorError('BROKER_ERROR', 'wrong password');
  await expect(refusing(1, wrong).take()).rejects.toBe(wrong);
});
