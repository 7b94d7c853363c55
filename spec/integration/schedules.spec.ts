import { TEST_SEEDS } from '../tools/schedules/command/ciSeeds';
import { hasFailed, runSeeds } from '../tools/schedules/command/runSeeds';

// schedules.moreSeeds.ci.spec.ts continues from here.
it('the first seeds of the random schedules violate no invariant on embedded servers', async () => {
  const results = await runSeeds({ cluster: 'embedded', seeds: TEST_SEEDS, parallel: 1 });
  expect(results.filter(hasFailed)).toEqual([]);
  expect(results).toHaveLength(TEST_SEEDS.length);
});
