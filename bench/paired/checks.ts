import { failsRun, type Check, type Target } from '../limits';
import { peakMib, processorTime, speed } from '../throughput/medians';
import { CLEAR_ERRORS, TOLERANCE } from './plan';
import { meanRatioOf, type Ratio } from './ratios';
import { byClient, type Pair } from './results';

const GAIN = { bound: 'at least', goal: 1, limit: 1 - TOLERANCE } as const;
const COST = { bound: 'at most', goal: 1, limit: 1 + TOLERANCE } as const;

export const JUDGED = [
  { name: 'speed', figure: speed, target: GAIN },
  { name: 'processor time', figure: processorTime, target: COST },
  { name: 'peak memory', figure: peakMib, target: COST },
] as const;

interface PairedCheck extends Check, Ratio {
  readonly target: Required<Target>;
}

export function pairedChecksOf(pairs: readonly Pair[]): PairedCheck[] {
  return byClient(pairs).flatMap(([client, own]) =>
    JUDGED.flatMap(({ name, figure, target }) => {
      const ratio = meanRatioOf(own, figure);
      return ratio === null
        ? []
        : { title: `${name} of ${client}, now / before`, target, ...ratio, digits: 3 };
    }),
  );
}

/** Whether one mean is clearly past its limit, or all are clearly within theirs. */
export function isClear(pairs: readonly Pair[]): boolean {
  const checks = pairedChecksOf(pairs);
  const clear = checks.filter(
    ({ value, error, target }) => Math.abs(Math.log(value / target.limit)) > CLEAR_ERRORS * error,
  );
  return clear.some(failsRun) || clear.length === checks.length;
}
