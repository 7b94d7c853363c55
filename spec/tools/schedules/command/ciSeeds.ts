import { DEFECTS } from './defects';
import { DEFAULT_SEEDS } from './readOptions';

const FIRST_SEEDS = Array.from({ length: DEFAULT_SEEDS.embedded }, (_, n) => n + 1);

/** The seeds that find a planted defect which the first ones miss. */
export const LATER_SEEDS = DEFECTS.map(({ searchFrom = 1 }) => searchFrom).filter(
  (seed) => !FIRST_SEEDS.includes(seed),
);

export const CI_SEEDS = [...FIRST_SEEDS, ...LATER_SEEDS];
