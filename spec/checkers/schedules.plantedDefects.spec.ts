import { DEFECTS } from '../tools/schedules/command/defects';
import { DEFAULT_SEEDS } from '../tools/schedules/command/readOptions';
import { runSeeds } from '../tools/schedules/command/runSeeds';
import type { Result } from '../tools/schedules/play/serveSeeds';

// The schedules in spec/integration show that the same seeds pass without a defect.
it.each(DEFECTS)('the schedules find the defect "$name"', async (defect) => {
  const isFound = ({ violations }: Result): boolean => violations.some(({ rule }) => rule === defect.rule);
  const search = async (from: number, count: number): Promise<boolean> => {
    const onResult = (result: Result): 'stop' | 'continue' => (isFound(result) ? 'stop' : 'continue');
    return (await runSeeds({ cluster: 'embedded', from, count, parallel: 1, defect, onResult })).some(
      isFound,
    );
  };
  const { searchFrom = 1 } = defect;
  expect(
    (await search(searchFrom, DEFAULT_SEEDS.embedded - searchFrom + 1)) || (await search(1, searchFrom - 1)),
  ).toBe(true);
});
