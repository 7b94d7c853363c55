import { failsRun, type Check } from '../limits';
import { peakMib, processorTime, speed } from '../throughput/medians';
import { CLEAR_ERRORS, ROUNDS, TOLERANCE } from './plan';
import { meanRatioOf, pairedRatioOf, type Ratio } from './ratios';
import { byClient, byTraffic, type Pair, type Sides } from './results';

const GAIN = { bound: 'at least', limit: 1 - TOLERANCE } as const;
const COST = { bound: 'at most', limit: 1 + TOLERANCE } as const;

export const JUDGED = [
  { name: 'speed', figure: speed, target: GAIN },
  { name: 'processor time', figure: processorTime, target: COST },
  { name: 'peak memory', figure: peakMib, target: COST },
] as const;

export type PairedCheck = Check & Ratio;

export function pairedChecksOf(pairs: readonly Pair[]): PairedCheck[] {
  return byClient(pairs).flatMap(([client, own]) =>
    byTraffic(own).flatMap(([traffic, judged]) =>
      JUDGED.flatMap(({ name, figure, target }) => {
        const ratio = meanRatioOf(judged, figure);
        return ratio === null
          ? []
          : { title: `${name} of ${client} with ${traffic}, now / before`, target, ...ratio, digits: 3 };
      }),
    ),
  );
}

export function timeCheckOf(subject: string, ms: Sides<number>): PairedCheck {
  const [ratio, rounds] = [pairedRatioOf([ms]), ms.now.length];
  return {
    title: `${subject}: time, now / before`,
    target: COST,
    ...ratio,
    digits: 3,
    detail: rounds > 1 ? `± ${(ratio.error * 100).toFixed(1)}% in ${rounds} rounds` : undefined,
    isTooShort: rounds < ROUNDS.min,
  };
}

/**
 * Whether enough rounds have run for a verdict: either one check clearly fails, or all checks clearly pass. "Clearly"
 * means that the check's value is more than CLEAR_ERRORS standard errors away from its limit.
 */
export function isClear(checks: readonly PairedCheck[]): boolean {
  const clear = checks.filter(
    ({ value, error, target }) => Math.abs(Math.log(value / target.limit)) > CLEAR_ERRORS * error,
  );
  return clear.some(failsRun) || clear.length === checks.length;
}
