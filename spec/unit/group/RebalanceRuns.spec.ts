import { ConnectorError } from '../../../lib/common/errors';
import { RebalanceRuns } from '../../../lib/group/RebalanceRuns';
import { waitFor } from '../../support/waitFor';
import { contextOf } from '../fetch/support/parts';

afterEach(() => jest.restoreAllMocks());

it('rebalance attempts during an outage do not increase the backoff after later failures', async () => {
  jest.spyOn(Math, 'random').mockReturnValue(0); // without jitter
  const failures = (count: number, code: ConnectorError['code']): ConnectorError[] =>
    Array.from({ length: count }, () => new ConnectorError(code, ''));
  const errors = [
    ...failures(2, 'REBALANCE_FAILED'),
    ...failures(10, 'ZOOKEEPER_UNREACHABLE'),
    ...failures(3, 'REBALANCE_FAILED'),
  ];
  const pauses: number[] = [];
  const runs = new RebalanceRuns(contextOf(), {
    rebalance: () => {
      const error = errors.shift();
      return error === undefined ? Promise.resolve() : Promise.reject(error);
    },
    blockingOwner: () => Promise.resolve(null),
    hasPartitions: () => false,
    pauseFor: (ms) => {
      pauses.push(ms);
      return Promise.resolve(1);
    },
  });
  await runs.join(() => Promise.resolve(), 1_000);
  await waitFor(() => errors.length === 0, { description: 'all failures' });
  await runs.close(() => Promise.resolve(), { limitMs: 1_000, giveUp: () => undefined });
  expect(pauses).toEqual([2000, 2000, ...Array<number>(10).fill(500), 2000, 2000, 4000]);
});
