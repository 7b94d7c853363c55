import { readFileSync } from 'node:fs';

import { CI_SEEDS, TEST_SEEDS } from '../tools/schedules/command/ciSeeds';
import { hasFailed, runSeeds, SEED_LIMIT_MS } from '../tools/schedules/command/runSeeds';

const SEEDS = CI_SEEDS.filter((seed) => !TEST_SEEDS.includes(seed)).sort((a, b) => a - b);

describe('random schedules on embedded servers', () => {
  // Each seed has its own time limit, and the first that hangs ends the test. A shared limit would measure the machine.
  it(
    'break no rule',
    async () => {
      const results = await runSeeds({
        cluster: 'embedded',
        seeds: SEEDS,
        parallel: 1,
        onResult: ({ error }) => (error === null ? 'continue' : 'stop'),
      });
      expect(results.filter(hasFailed)).toEqual([]);
      expect(results).toHaveLength(SEEDS.length);
    },
    SEEDS.length * SEED_LIMIT_MS,
  );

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
