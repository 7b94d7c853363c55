import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { MUTATIONS } from '../tools/mutations/mutations';
import { codeHash, COMMANDS } from '../tools/runner/release';
import { Results } from '../tools/runner/Results';
import { readOptions } from '../tools/schedules/command/readOptions';

describe('npm run test:release', () => {
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(path.join(tmpdir(), 'release-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  const argsOf = (wanted: string): string[][] =>
    COMMANDS.filter(({ part }) => part === wanted).map(({ args }) => args.slice(args.indexOf('--') + 1));

  it('continues with what has not passed, and hides no earlier failure', () => {
    const steps = ['good', 'bad', 'flaky', 'skips', 'new'].map((name) => ({ name, part: 'all' }));
    const first = new Results(path.join(folder, 'results'));
    const good = { passed: 1, failed: 0, skipped: 0, ms: 60_000 };
    for (const name of ['bad', 'flaky']) first.add({ ...good, name, failed: 1 });
    for (const name of ['good', 'flaky']) first.add({ ...good, name });
    first.add({ ...good, name: 'skips', skipped: 1 });

    const second = new Results(first.file);
    expect(second.open(steps).map(({ name }) => name)).toEqual(['bad', 'skips', 'new']);
    expect(second.table(steps).replace(/ +/g, ' ')).toContain(
      '| all | 2 of 5 | 4 | 1 | 2 | 4 |\n\nFailed: bad\nFailed at first: flaky',
    );
  });

  it('drops what has passed while the code was changed, and keeps the earlier results', () => {
    const steps = ['earlier run', 'before', 'meanwhile'].map((name) => ({ name, part: 'all' }));
    const good = { passed: 1, failed: 0, skipped: 0, ms: 1 };
    const file = path.join(folder, 'results');
    new Results(file).add({ ...good, name: 'earlier run' });
    const results = new Results(file);
    results.settle(false);
    results.add({ ...good, name: 'before' });
    results.settle(true);
    results.add({ ...good, name: 'meanwhile' });
    results.settle(false);
    expect(new Results(file).open(steps)).toEqual(steps.slice(2));
  });

  it('starts again after a change of the code, but not of the docs', () => {
    execFileSync('git', ['init', '--quiet', folder]);
    const hashWith = (file: string, text: string): string => {
      writeFileSync(path.join(folder, file), text);
      return codeHash(folder);
    };
    const before = hashWith('code.ts', 'a');
    expect(hashWith('README.md', 'a')).toBe(before);
    expect(hashWith('code.ts', 'b')).not.toBe(before);
  });

  it('has each mutation and seed in a slice', () => {
    expect(argsOf('mutations').flat()).toEqual(MUTATIONS.map(({ fault }) => fault));
    expect(argsOf('real-seeds').map(readOptions)).toMatchObject(
      [1, 11, 21, 31, 41].map((from) => ({
        cluster: 'real',
        seeds: Array.from({ length: 10 }, (_, n) => from + n),
      })),
    );
  });
});
