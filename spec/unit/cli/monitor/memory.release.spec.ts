import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

import { LagHistory } from '../../../../lib/admin/LagHistory';
import { MonitorState } from '../../../../lib/cli/monitor/MonitorState';
import { report, row, survey } from '../../../support/madeUpSurvey';

const INTERVAL_MS = 5_000;
/** docs/reference/monitor-page.md promises 100 kB for each group with 20 partitions. */
const GROUPS = 100;
const LIMIT_MB = 10;

async function usedMb(): Promise<number> {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  collect();
  await nextTurn(); // the memory of typed arrays is freed later
  collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return (heapUsed + arrayBuffers) / 1e6;
}

beforeEach(() => jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] }));
afterEach(() => jest.useRealTimers());

it('keeps the history within its limit, and forgets groups that are gone', async () => {
  const history = new LagHistory();
  const state = new MonitorState({ cluster: 'zk:2181', intervalMs: INTERVAL_MS });
  /** Every partition gets a new offset and a new owner. */
  const round = (prefix: string, poll: number): void => {
    const reports = Array.from({ length: GROUPS }, (_, n) => {
      const group = `${prefix}-${n}`;
      const partitions = Array.from({ length: 20 }, (_, partition) =>
        row(partition, {
          group,
          lag: 7,
          currentOffset: poll,
          logEndOffset: poll + 7,
          owner: `${group}-host-${poll}-${partition}`,
        }),
      );
      return report({ group, lag: 140, partitions });
    });
    jest.advanceTimersByTime(INTERVAL_MS);
    state.update(history.ofAll(survey(reports), performance.now()));
  };
  const beforeMb = await usedMb();
  for (let poll = 0; poll < 10; poll += 1) round(`passing-${poll}`, poll);
  // Enough to fill the trend's two minutes and the logs of owners. Lag series have their size from the start.
  for (let poll = 0; poll < 30; poll += 1) round('lasting', poll);
  expect((await usedMb()) - beforeMb).toBeLessThan(LIMIT_MB);
  // Also keeps both histories alive during the measurement.
  round('lasting', 30);
  expect(state.groupsView()?.groups).toHaveLength(GROUPS);
});
