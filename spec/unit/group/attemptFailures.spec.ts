import { ConnectorError } from '../../../lib/common/errors';
import { silentLogger } from '../../../lib/common/logger';
import { kindOfFailure, logFailure, pauseAfter } from '../../../lib/group/attemptFailures';

const CONFIG = { 'rebalance.backoff.ms': 2000, 'rebalance.max.retries': 4 };

// Without jitter.
beforeEach(() => jest.spyOn(Math, 'random').mockReturnValue(0));
afterEach(() => jest.restoreAllMocks());

it('the rebalance backoff grows to half a minute while the group does not settle, and stays below a second while servers are unavailable', () => {
  const pauses = (code: ConnectorError['code']): number[] =>
    [1, 4, 5, 6, 50, 5000].map((attempt) => pauseAfter(new ConnectorError(code, ''), attempt, CONFIG));
  expect(pauses('REBALANCE_FAILED')).toEqual([2000, 2000, 4000, 8000, 30_000, 30_000]);
  expect(pauses('NO_AUTH')).toEqual(pauses('REBALANCE_FAILED'));
  for (const code of ['ZOOKEEPER_UNREACHABLE', 'SESSION_LOST', 'CHROOT_MISSING'] as const) {
    expect(Math.max(...pauses(code))).toBeLessThan(1000);
  }
});

it('a shorter or longer rebalance.backoff.ms is respected', () => {
  const after = (code: ConnectorError['code'], backoffMs: number, attempt: number): number =>
    pauseAfter(new ConnectorError(code, ''), attempt, { ...CONFIG, 'rebalance.backoff.ms': backoffMs });
  expect([1, 2, 50].map((attempt) => after('ZOOKEEPER_UNREACHABLE', 100, attempt))).toEqual([100, 200, 500]);
  expect(after('REBALANCE_FAILED', 60_000, 50)).toBe(60_000);
});

it('jitter spreads the attempts during an outage, and otherwise never undercuts rebalance.backoff.ms', () => {
  jest.spyOn(Math, 'random').mockReturnValue(1);
  expect(pauseAfter(new ConnectorError('ZOOKEEPER_UNREACHABLE', ''), 2, CONFIG)).toBe(400);
  const slow = { ...CONFIG, 'rebalance.backoff.ms': 28_000 };
  expect(pauseAfter(new ConnectorError('REBALANCE_FAILED', ''), 50, slow)).toBe(28_000);
});

it('only failures that a person must correct are permanent', () => {
  const kinds = (['NO_AUTH', 'BROKER_ERROR', 'CHROOT_MISSING', 'REBALANCE_FAILED'] as const).map((code) =>
    kindOfFailure(new ConnectorError(code, '')),
  );
  expect(kinds).toEqual(['permanent', 'permanent', 'outage', 'contention']);
});

it.each([
  ['REBALANCE_FAILED', 30_000],
  ['SESSION_LOST', 5_000],
] as const)('with a drain timeout of 25 s, %s causes a warning after %i ms', (code, ms) => {
  const warn = jest.fn();
  const counts = [ms - 1, ms].map((failingMs) => {
    logFailure({ ...silentLogger, warn }, new ConnectorError(code, ''), failingMs, {
      'rebalance.drain.timeout.ms': 25_000,
    });
    return warn.mock.calls.length;
  });
  expect(counts).toEqual([0, 1]);
});
