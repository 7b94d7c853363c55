import { scripts } from '../../package.json';
import { LIMIT_MS, ROOT, run } from './support/commands';

/** Other specs read dist/ meanwhile. It is fresh, so nothing may build it again. */
const STEPS = scripts.check.split(' && ').filter((step) => step !== 'npm run build');

it.each(STEPS)(
  '"npm run check" passes its step %s',
  async (step) => {
    await expect(run('npm', ['exec', '--ignore-scripts', '--call', step], ROOT)).resolves.toBeDefined();
  },
  LIMIT_MS,
);
