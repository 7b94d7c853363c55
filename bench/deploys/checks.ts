import { nameOf } from '../../spec/tools/deploys/Workload';
import type { Check } from '../limits';
import type { MeasuredCell } from './plan';

interface Rule extends Pick<Check, 'title' | 'target' | 'digits'> {
  readonly covers: (cell: MeasuredCell) => boolean;
  readonly figure: (cell: MeasuredCell) => number;
}

export const readsBatches = ({ loop }: MeasuredCell): boolean =>
  loop === 'batches' || loop === 'forEachBatch';

/** With longer calls, few repeats would cost speed, which matters more. */
const hasShortCalls = ({ handler }: MeasuredCell): boolean => handler === '40 ms' || handler === '50 ms';

const speedRatio = ({ perSecond, baseline }: MeasuredCell): number => perSecond / baseline.perSecond;

const RULES: readonly Rule[] = [
  {
    title: 'Lost messages',
    target: { bound: 'at most', limit: 0 },
    digits: 0,
    covers: () => true,
    figure: ({ lost }) => lost,
  },
  {
    title: '40 or 50 ms per message: repeats beyond those of 1.1.0',
    target: { bound: 'at most', limit: 0 },
    digits: 0,
    covers: hasShortCalls,
    figure: ({ repeats, baseline }) => repeats - baseline.repeats,
  },
  {
    title: 'The same in key order, hot and Zipf keys: repeats / those of 1.1.0',
    target: { bound: 'at most', limit: 0.25 },
    digits: 2,
    covers: (cell) =>
      hasShortCalls(cell) && cell.loop === 'forEach by key' && ['hot', 'Zipf'].includes(cell.keys),
    figure: ({ repeats, baseline }) => repeats / baseline.repeats,
  },
  {
    title: 'Batches at 15 ms per message: repeats in a join',
    target: { bound: 'at most', limit: 0 },
    digits: 0,
    covers: ({ handler }) => handler === '15 ms',
    figure: ({ repeats }) => repeats,
  },
  {
    title: 'Messages per second / those of 1.1.0',
    target: { bound: 'at least', limit: 0.8 },
    digits: 2,
    covers: () => true,
    figure: speedRatio,
  },
  {
    title: 'The same for batches whose time does not depend on their size',
    target: { bound: 'at least', limit: 0.9 },
    digits: 2,
    covers: ({ handler }) => handler.endsWith('per batch'),
    figure: speedRatio,
  },
  {
    title: 'Single messages of 50 ms: the longest wait of a live message, ms',
    target: { bound: 'at most', limit: 2_000 },
    digits: 0,
    // The first batch of a process has the full size, and a live message has to wait for it.
    covers: (cell) => cell.handler === '50 ms' && !readsBatches(cell),
    figure: ({ liveWaitMs }) => liveWaitMs ?? NaN,
  },
];

/** Judges each rule by the worst of the cells that it covers. */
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
