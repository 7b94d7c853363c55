import { readFileSync } from 'node:fs';

import { slicesOf } from '../../lib/common/groupBy';
import { CI_SEEDS, TEST_SEEDS } from '../tools/schedules/command/ciSeeds';
import { hasFailed, runSeeds } from '../tools/schedules/command/runSeeds';

/** This keeps each test far from its time limit on a slow machine. */
const SEEDS_PER_TEST = 10;
const SEEDS = CI_SEEDS.filter((seed) => !TEST_SEEDS.includes(seed)).sort((a, b) => a - b);

describe('random schedules on embedded servers', () => {
  const batches = slicesOf(SEEDS, SEEDS_PER_TEST).map((seeds) => [seeds]);

  it.each(batches)('break no rule with the seeds %j', async (seeds) => {
    const results = await runSeeds({ cluster: 'embedded', seeds, parallel: 1 });
    expect(results.filter(hasFailed)).toEqual([]);
    expect(results).toHaveLength(seeds.length);
  });

  it('have the same history whether a seed runs alone or after another', async () => {
    const lastTrace = async (seeds: number[]): Promise<string[]> => {
      const results = await runSeeds({ cluster: 'embedded', seeds, parallel: 1, keepsTraces: true });
      return readFileSync(results.at(-1)?.traceFile ?? '', 'utf8').split('\n');
    };
    const alone = await lastTrace([3]);
    expect(alone.length).toBeGreaterThan(1000);
    expect(await lastTrace([2, 3])).toEqual(alone);
  });
});
