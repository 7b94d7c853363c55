import { scripts } from '../../package.json';
import { LIMIT_MS, ROOT, run } from './support/commands';

/** Other specs read dist/ meanwhile. It is fresh, so nothing may build it again. */
const STEPS = scripts.check
  .split(' && ')
  .map((command) => command.replace('npm run ', ''))
  .filter((step) => step !== 'build');

it.each(STEPS)(
  '"npm run check" passes its step %s',
  async (step) => {
    await expect(run('npm', ['run', step, '--ignore-scripts'], ROOT)).resolves.toBeDefined();
  },
  LIMIT_MS,
);
