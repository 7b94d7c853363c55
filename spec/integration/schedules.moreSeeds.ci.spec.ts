import { readFileSync } from 'node:fs';

import { LATER_SEEDS } from '../tools/schedules/command/ciSeeds';
import { DEFAULT_SEEDS } from '../tools/schedules/command/readOptions';
import { hasFailed, runSeeds } from '../tools/schedules/command/runSeeds';

describe('random schedules on embedded servers', () => {
  // schedules.spec.ts has the first five. At most ten for each test keep it far from its time limit on a slow machine.
  const tens = Array.from({ length: DEFAULT_SEEDS.embedded / 10 - 1 }, (_, n) => ({
    from: 10 * n + 11,
    count: 10,
  }));

  it.each([{ from: 6, count: 5 }, ...tens])(
    'break no rule in $count seeds from $from on',
    async ({ from, count }) => {
      const results = await runSeeds({ cluster: 'embedded', from, count, parallel: 1 });
      expect(results.filter(hasFailed)).toEqual([]);
      expect(results.filter(({ deliveries }) => deliveries > 0)).toHaveLength(count);
    },
  );

  it.each(LATER_SEEDS)('break no rule with seed %i, which finds a planted defect', async (from) => {
    const results = await runSeeds({ cluster: 'embedded', from, count: 1, parallel: 1 });
    expect(results).toMatchObject([{ error: null, violations: [] }]);
  });

  it('have the same history whether a seed runs alone or after another', async () => {
    const lastTrace = async (from: number, count: number): Promise<string[]> => {
      const results = await runSeeds({ cluster: 'embedded', from, count, parallel: 1, keepsTraces: true });
      return readFileSync(results.at(-1)?.traceFile ?? '', 'utf8').split('\n');
    };
    const alone = await lastTrace(3, 1);
    expect(alone.length).toBeGreaterThan(1000);
    expect(await lastTrace(2, 2)).toEqual(alone);
  });
});
