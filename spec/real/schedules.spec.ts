import { DEFAULT_SEEDS } from '../tools/schedules/command/readOptions';
import { hasFailed, runSeeds, seedRange } from '../tools/schedules/command/runSeeds';

it('random schedules on real servers break no rule', async () => {
  const results = await runSeeds({ cluster: 'real', seeds: seedRange(1, DEFAULT_SEEDS.real), parallel: 2 });
  expect(results.filter(hasFailed)).toEqual([]);
  expect(results.filter(({ deliveries }) => deliveries > 0)).toHaveLength(DEFAULT_SEEDS.real);
}, 1_200_000);
