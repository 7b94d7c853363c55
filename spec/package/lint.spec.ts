import { LIMIT_MS, ROOT, run } from './support/commands';

// It takes as long as all other steps of "npm run check", so it runs beside them.
it(
  'the linter finds nothing',
  async () => {
    await expect(run('npm', ['run', 'lint'], ROOT)).resolves.toBeDefined();
  },
  LIMIT_MS,
);
