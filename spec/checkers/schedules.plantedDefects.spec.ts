import { DEFECTS } from '../tools/schedules/command/defects';
import { DEFAULT_SEEDS } from '../tools/schedules/command/readOptions';
import { hasFailed, runSeeds } from '../tools/schedules/command/runSeeds';
import { ALL_SEEDS, CONSUMER_PROTOCOL, isIn, MIGRATIONS } from '../tools/schedules/plan/scheduleOf';
import type { Result } from '../tools/schedules/play/serveSeeds';

const SEARCHED_SEEDS = 60;

it.each(DEFECTS)('the schedules find the defect "$name"', async (defect) => {
  const isFound = ({ violations }: Result): boolean => violations.some(({ rule }) => rule === defect.rule);
  const { searchFrom = 1 } = defect;
  const { step } = [MIGRATIONS, CONSUMER_PROTOCOL].find((one) => isIn(one, searchFrom)) ?? ALL_SEEDS;
  const onResult = (result: Result): 'stop' | 'continue' => (isFound(result) ? 'stop' : 'continue');
  const run = { cluster: 'embedded', step, parallel: 1 } as const;
  const results = await runSeeds({ ...run, from: searchFrom, count: SEARCHED_SEEDS, defect, onResult });
  const seed = results.find(isFound)?.seed ?? 0;
  expect(seed).toBeGreaterThan(0);
  // The schedules in spec/integration show that the first seeds pass without a defect.
  const control = seed > DEFAULT_SEEDS.embedded ? await runSeeds({ ...run, from: seed, count: 1 }) : [];
  expect(control.filter(hasFailed)).toEqual([]);
});
