import { execFileSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { Code } from '../tools/runner/Code';
import { allRuns } from '../tools/runner/plan';
import { COMMANDS, runsFirst } from '../tools/runner/release';
import { Results, type Step } from '../tools/runner/Results';
import { readOptions } from '../tools/schedules/command/readOptions';

const stepOf = (name: string): Step => ({ name, part: 'all', sources: [] });

describe('npm run test:all', () => {
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(path.join(tmpdir(), 'release-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  const argsOf = (wanted: string): string[][] =>
    COMMANDS.filter(({ part }) => part === wanted).map(({ args }) => args.slice(args.indexOf('--') + 1));

  it('continues with what has not passed, and hides no earlier failure', () => {
    const steps = ['good', 'bad', 'flaky', 'skips', 'new'].map(stepOf);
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

  it('repeats a step that has passed with other code, or whose result was dropped', () => {
    const [kept, dropped] = [stepOf('kept'), stepOf('dropped')];
    const changed = { ...kept, code: 'other' };
    const results = new Results(path.join(folder, 'results'));
    for (const { name } of [kept, dropped]) results.add({ name, passed: 1, failed: 0, skipped: 0, ms: 1 });
    results.drop(dropped);
    expect(results.open([kept, dropped, changed])).toEqual([dropped, changed]);
  });

  const STEPS = {
    soak: 'spec/tools/soak/',
    bench: 'bench/',
    a: 'spec/real/a.spec.ts',
    b: 'spec/real/b.spec.ts',
  };
  it.each([
    ['lib/index.ts', Object.keys(STEPS)],
    ['package.json', Object.keys(STEPS)],
    ['spec/support/Broker.java', Object.keys(STEPS)],
    ['spec/tools/runner/main.ts', Object.keys(STEPS)],
    ['spec/tools/soak/figures.ts', ['soak', 'bench', 'a']],
    ['spec/tools/soak/member.ts', ['soak', 'a']],
    ['spec/real/support/program.js', ['a', 'b']],
    ['spec/real/b.spec.ts', ['b']],
    ['bench/main.ts', ['bench']],
    ['README.md', ['b']],
    ['docs/guide/recipes.md', ['b']],
    ['docs/reference/compatibility.md', []],
    ['bench/results/latest.md', []],
  ])('after a change to %s, repeats %j', (changed, repeated) => {
    const write = (file: string, text = '// more'): void => {
      mkdirSync(path.dirname(path.join(folder, file)), { recursive: true });
      appendFileSync(path.join(folder, file), text);
    };
    execFileSync('git', ['init', '--quiet', folder]);
    for (const file of ['lib/index.ts', 'spec/tools/soak/figures.ts']) write(file);
    write('spec/support/recipes.ts', "blocksOf('guide/recipes.md');");
    write(STEPS.b, "import '../support/recipes';\n");
    write('bench/main.ts', "import '../spec/tools/soak/figures';");
    write(STEPS.a, "import '../tools/soak/figures';");
    const before = new Code(folder);
    write(changed);
    const after = new Code(folder);
    const differing = Object.entries(STEPS).filter(([, one]) => before.hashOf([one]) !== after.hashOf([one]));
    expect(differing.map(([name]) => name)).toEqual(repeated);
  });

  it('names sources and first steps that exist', () => {
    const sources = COMMANDS.flatMap((command) => command.sources);
    expect(sources.filter((one) => !existsSync(path.join(__dirname, '../..', one)))).toEqual([]);
    expect(COMMANDS.filter(runsFirst)).toHaveLength(20);
    expect(allRuns().filter(({ file }) => runsFirst(stepOf(file)))).toHaveLength(1);
  });

  it('has each seed in a slice', () => {
    expect(argsOf('real-seeds').map(readOptions)).toMatchObject(
      [1, 11, 21, 31, 41].map((from) => ({
        cluster: 'real',
        seeds: Array.from({ length: 10 }, (_, n) => from + n),
      })),
    );
  });
});
