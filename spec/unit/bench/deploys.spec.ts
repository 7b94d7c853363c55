import { deploysReport } from '../../../bench/deploys/markdown';
import { DEPLOY_CELLS, type MeasuredCell } from '../../../bench/deploys/plan';
import { failsRun } from '../../../bench/limits';
import { nameOf, type Figures } from '../../tools/deploys/Workload';

const CLUSTERED = 'deploy, forEach by key, clustered keys, 50 ms';

/** All cells exactly at their limits, but for these figures of one. */
function measured(figures: Partial<Figures>): MeasuredCell[] {
  return DEPLOY_CELLS.map((cell) => ({
    ...cell,
    repeats: cell.maxRepeats ?? 10_000,
    perSecond: cell.minPerSecond,
    perSecondBefore: cell.minPerSecond,
    lost: 0,
    liveWaitMs: 2_000,
    ...(nameOf(cell) === CLUSTERED && figures),
  }));
}

describe('the limits of the benchmark "deploys"', () => {
  it.each([
    [{ repeats: 4 }, []],
    [{ repeats: 5 }, [CLUSTERED]],
    [{ perSecond: 474 }, [CLUSTERED]],
    [{ lost: 1 }, [CLUSTERED]],
  ])('judge %j in the cell with clustered keys', (figures, failed) => {
    const { checks } = deploysReport({ cells: measured(figures) });
    expect(checks.filter(failsRun).map(({ detail }) => detail)).toEqual(failed);
  });

  it('are reported without a comparison to a version', () => {
    const report = JSON.stringify(deploysReport({ cells: measured({}) }));
    expect(report).toContain('at least');
    expect(report).not.toMatch(/\d\.\d\.\d/);
  });
});
