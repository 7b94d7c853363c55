import { isFull } from '../support/isFull';
import { CI_SEEDS } from '../tools/schedules/command/ciSeeds';
import { DEFECTS } from '../tools/schedules/command/defects';
import { runSeeds, seedRange } from '../tools/schedules/command/runSeeds';
import { ALL_SEEDS, CONSUMER_PROTOCOL, isIn, MIGRATIONS } from '../tools/schedules/plan/scheduleOf';
import type { Result } from '../tools/schedules/play/serveSeeds';

const SEARCHED_SEEDS = 60;

/** Each takes a process and seconds of processor time, so only a release plants them all. */
const PLANTED = isFull() ? DEFECTS : DEFECTS.slice(0, 6);

it.each(PLANTED)('the schedules of CI find the defect "$name"', async (defect) => {
  const isFound = ({ violations }: Result): boolean => violations.some(({ rule }) => rule === defect.rule);
  const { searchFrom = 1 } = defect;
  const { step } = [MIGRATIONS, CONSUMER_PROTOCOL].find((one) => isIn(one, searchFrom)) ?? ALL_SEEDS;
  const onResult = (result: Result): 'stop' | 'continue' => (isFound(result) ? 'stop' : 'continue');
  const seeds = seedRange(searchFrom, SEARCHED_SEEDS, step);
  const results = await runSeeds({ cluster: 'embedded', seeds, parallel: 1, defect, onResult });
  // The schedules in spec/integration show that these seeds pass without a defect.
  expect(CI_SEEDS).toContain(results.find(isFound)?.seed);
});

it('a schedule that gets stuck in a busy loop reports the function that blocks the event loop', async () => {
  const defect = DEFECTS.find(({ rule }) => rule === 'the event loop turns');
  const [result] = await runSeeds({ cluster: 'embedded', seeds: [1], parallel: 1, defect });
  expect(result?.violations.map(({ text }) => text)).toEqual([
    expect.stringContaining('Consumption.release'),
  ]);
});
