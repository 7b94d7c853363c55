import { hasFailed, runSeeds } from '../tools/schedules/command/runSeeds';

// schedules.moreSeeds.ci.spec.ts continues from here.
it('the first five random schedules on embedded servers break no rule', async () => {
  const results = await runSeeds({ cluster: 'embedded', from: 1, count: 5, parallel: 1 });
  expect(results.filter(hasFailed)).toEqual([]);
  expect(results.filter(({ deliveries }) => deliveries > 0)).toHaveLength(5);
});
