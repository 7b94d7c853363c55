import { targetOf, verdictOf, type Check } from '../limits';
import { processorTime, speed } from '../throughput/medians';
import { meanRatioOf } from './ratios';
import { byClient, type Pair } from './results';

/** How much worse the mean of a loop may be. */
const LOOP_TOLERANCE = 0.05;
/** A single cell that is worse by more than this is repeated. */
export const CELL_TOLERANCE = 0.1;

export function pairedChecksOf(pairs: readonly Pair[], tolerance = LOOP_TOLERANCE): Check[] {
  const judged = [
    { name: 'speed', figure: speed, target: targetOf('at least', 1 - tolerance) },
    { name: 'processor time', figure: processorTime, target: targetOf('at most', 1 + tolerance) },
  ];
  return byClient(pairs).flatMap(([client, own]) =>
    judged.flatMap(({ name, figure, target }) => {
      const ratio = meanRatioOf(own, figure);
      return ratio === null
        ? []
        : { title: `${name} of ${client}, now / before`, target, value: ratio.value, digits: 3 };
    }),
  );
}

export function isMuchWorse(pair: Pair): boolean {
  return pairedChecksOf([pair], CELL_TOLERANCE).some((check) => verdictOf(check) === 'past limit');
}
