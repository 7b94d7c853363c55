import { DEFECTS } from './defects';
import { seedRange } from './runSeeds';

/** The seeds that `npm test` plays. */
export const TEST_SEEDS = seedRange(1, 2);

const DEFECT_SEEDS = DEFECTS.map(({ searchFrom = 1 }) => searchFrom);
/**
 * Extra seeds for situations that CI would otherwise not reach: `concurrency: 1` during faults, aborted messages,
 * compaction gaps, and work that fails and is retried.
 */
const SITUATION_SEEDS = [17, 22, 26];

/** The seeds that CI plays, including those of `npm test`. */
export const CI_SEEDS = [...new Set([...seedRange(1, 10), ...DEFECT_SEEDS, ...SITUATION_SEEDS])];
