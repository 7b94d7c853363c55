import { ConnectorError } from '../../../lib/common/errors';
import { resolveConfig } from '../../../lib/config/resolveConfig';
import { isOrderly, kindOfFailure, pauseAfter } from '../../../lib/group/attemptFailures';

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
  ['REBALANCE_FAILED', 'announced', 30_000],
  ['REBALANCE_FAILED', null, 30_000],
  ['REBALANCE_FAILED', 'foreign', 7_000],
  ['SESSION_LOST', null, 5_000],
] as const)('by default, %s behind the owner %j is orderly for %i ms', (code, owner, ms) => {
  const { config } = resolveConfig({ 'group.id': 'g', 'zookeeper.connect': 'h1:2181' });
  const error = new ConnectorError(code, '');
  expect([ms - 1, ms].map((failingMs) => isOrderly(error, failingMs, owner, config))).toEqual([true, false]);
});
