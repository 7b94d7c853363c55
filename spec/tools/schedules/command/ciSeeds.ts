import { DEFECTS } from './defects';
import { seedRange } from './runSeeds';

/** The seeds that `npm test` plays. */
export const TEST_SEEDS = seedRange(1, 2);

const DEFECT_SEEDS = DEFECTS.map(({ searchFrom = 1 }) => searchFrom);
/**
 * Extra seeds that cover cases which CI would otherwise miss: `concurrency: 1` during faults, messages of aborted
 * transactions, offset gaps from compaction, and handlers that fail and are retried.
 */
const SITUATION_SEEDS = [17, 22, 26];

/** The seeds that CI plays, including those of `npm test`. */
export const CI_SEEDS = [...new Set([...seedRange(1, 10), ...DEFECT_SEEDS, ...SITUATION_SEEDS])];
