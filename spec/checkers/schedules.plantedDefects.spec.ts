import { DEFECTS } from '../tools/schedules/command/defects';
import { DEFAULT_SEEDS } from '../tools/schedules/command/readOptions';
import { runSeeds } from '../tools/schedules/command/runSeeds';
import { ALL_SEEDS, CONSUMER_PROTOCOL, isIn, MIGRATIONS } from '../tools/schedules/plan/scheduleOf';
import type { Result } from '../tools/schedules/play/serveSeeds';

// The schedules in spec/integration show that the same seeds pass without a defect.
it.each(DEFECTS)('the schedules find the defect "$name"', async (defect) => {
  const isFound = ({ violations }: Result): boolean => violations.some(({ rule }) => rule === defect.rule);
  const { searchFrom = 1 } = defect;
  const { first, step } = [MIGRATIONS, CONSUMER_PROTOCOL].find((one) => isIn(one, searchFrom)) ?? ALL_SEEDS;
  const search = async (from: number, to: number): Promise<boolean> => {
    const count = Math.floor((to - from) / step) + 1;
    const onResult = (result: Result): 'stop' | 'continue' => (isFound(result) ? 'stop' : 'continue');
    return (await runSeeds({ cluster: 'embedded', from, count, step, parallel: 1, defect, onResult })).some(
      isFound,
    );
  };
  expect((await search(searchFrom, DEFAULT_SEEDS.embedded)) || (await search(first, searchFrom - step))).toBe(
    true,
  );
});
