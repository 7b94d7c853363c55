import { nameOf } from '../../spec/tools/deploys/Workload';
import type { Check } from '../limits';
import type { MeasuredCell } from './plan';

interface Rule extends Pick<Check, 'title' | 'target' | 'digits'> {
  readonly covers: (cell: MeasuredCell) => boolean;
  readonly figure: (cell: MeasuredCell) => number;
}

export const readsBatches = ({ loop }: MeasuredCell): boolean =>
  loop === 'batches' || loop === 'forEachBatch';

const RULES: readonly Rule[] = [
  {
    title: 'Lost messages',
    target: { bound: 'at most', limit: 0 },
    digits: 0,
    covers: () => true,
    figure: ({ lost }) => lost,
  },
  {
    title: "Repeats beyond the cell's limit",
    target: { bound: 'at most', limit: 0 },
    digits: 0,
    covers: ({ maxRepeats }) => maxRepeats !== undefined,
    figure: ({ repeats, maxRepeats = NaN }) => Math.max(0, repeats - maxRepeats),
  },
  {
    title: "Messages per second / the cell's limit",
    target: { bound: 'at least', limit: 1 },
    digits: 2,
    covers: () => true,
    figure: ({ perSecond, minPerSecond }) => perSecond / minPerSecond,
  },
  {
    title: 'Single messages of 50 ms: the longest wait of a live message, ms',
    target: { bound: 'at most', limit: 2_000 },
    digits: 0,
    // This limit does not apply to `batches()` and `forEachBatch`. With those, a newly produced message may have to wait
    // for whole batches of the backlog.
    covers: (cell) => cell.handler === '50 ms' && !readsBatches(cell),
    figure: ({ liveWaitMs }) => liveWaitMs ?? NaN,
  },
];

/** Returns one check per rule, with the worst value among the workloads (cells) to which the rule applies. */
export function deployChecksOf(cells: readonly MeasuredCell[]): Check[] {
  return RULES.flatMap(({ covers, figure, ...check }) => {
    const covered = cells.filter(covers);
    if (covered.length === 0) return [];
    const values = covered.map(figure);
    const value = check.target.bound === 'at least' ? Math.min(...values) : Math.max(...values);
    const worst = covered[values.indexOf(value)];
    return [{ ...check, value, detail: value === 0 || worst === undefined ? undefined : nameOf(worst) }];
  });
}
