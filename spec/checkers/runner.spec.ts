import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { scripts } from '../../package.json';
import { readOptions } from '../tools/runner/options';
import { allRuns, isInTier } from '../tools/runner/plan';
import { COMMANDS, SLICES } from '../tools/runner/release';
import { REPEATED_SPECS } from '../tools/runner/repeatedSpecs';
import { idlePatterns, selectCommands, selectRuns } from '../tools/runner/select';
import { REAL_IN_CI, type Tier } from '../tools/runner/tiers';

const ROOT = path.resolve(__dirname, '../..');
const LIMIT_MS = 300_000;
const SMALL = 'spec/unit/common/errorText.spec.ts';
const OF_RELEASE = 'spec/unit/admin/judge.model.release.spec.ts';

interface Outcome {
  readonly status: number | null;
  readonly lines: string[];
  readonly stderr: string;
}

function node(...args: string[]): Promise<Outcome> {
  return new Promise((resolve) => {
    const child = execFile(process.execPath, args, { cwd: ROOT, timeout: LIMIT_MS }, (_, stdout, stderr) =>
      resolve({ status: child.exitCode, lines: stdout.trim().split('\n'), stderr }),
    );
  });
}

const npxJest = (...args: string[]): Promise<Outcome> => node('node_modules/jest/bin/jest.js', ...args);
const npmTest = (...args: string[]): Promise<Outcome> =>
  node('--import', 'tsx', 'spec/tools/runner/main.ts', ...args);

const RUNS = allRuns();
const filesOf = (tier: Tier): Set<string> =>
  new Set(RUNS.filter((run) => isInTier(run, tier)).map(({ file }) => path.join(ROOT, 'spec', file)));

describe('npx jest', () => {
  it('selects the first tier, and takes no option value for a path', async () => {
    const { lines } = await npxJest('--listTests', '-t', 'real');
    expect(new Set(lines)).toEqual(filesOf('test'));
  });

  it('selects a spec of any tier by its path', async () => {
    expect((await npxJest('--listTests', OF_RELEASE)).lines).toEqual([path.join(ROOT, OF_RELEASE)]);
  });

  it('runs a spec in the process that has looked up its tier', async () => {
    const { status, stderr } = await npxJest('--runInBand', '--findRelatedTests', SMALL);
    expect(stderr).toContain('1 passed, 1 total');
    expect(status).toBe(0);
  });

  it('finds related specs in the first tier, and those that are named', async () => {
    const { lines } = await npxJest(
      '--listTests',
      '--findRelatedTests',
      'lib/common/errorText.ts',
      OF_RELEASE,
    );
    const first = filesOf('test');
    expect(lines).toContain(path.join(ROOT, SMALL));
    expect(lines.filter((file) => !first.has(file))).toEqual([path.join(ROOT, OF_RELEASE)]);
  });
});

describe('npm test', () => {
  let folder: string;
  /** Adds three tests to each file. */
  let planted: string;
  beforeAll(() => {
    folder = mkdtempSync(path.join(tmpdir(), 'runner-'));
    const file = path.join(folder, 'planted.js');
    writeFileSync(
      file,
      `it('planted pass', () => {});
       it('planted failure', () => expect(1).toBe(2));
       it.skip('planted skip', () => {});`,
    );
    planted = `--setupFilesAfterEnv=${file}`;
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it.each([
    [
      ['-t', 'Planted pass', '--maxWorkers', '1', '--reporters', 'default'],
      0,
      '1 passed, 0 failed, 0 skipped',
    ],
    [['-t', 'planted (pass|skip)', '-i'], 1, '1 passed, 0 failed, 1 skipped'],
    [['-t', 'planted (pass|failure)'], 1, '1 passed, 1 failed, 0 skipped'],
  ])('counts only the tests that match %j', async (args, status, total) => {
    expect(await npmTest(SMALL, planted, ...args)).toMatchObject({ status, lines: [total] });
  });

  it('fails if -t matches nothing', async () => {
    const { status, stderr } = await npmTest(SMALL, '-t', 'no such name');
    expect(stderr).toContain('No test has run');
    expect(status).toBe(1);
  });

  it('does not count the files that jest leaves out, and keeps its JSON clean', async () => {
    const { status, lines } = await npmTest(
      SMALL,
      OF_RELEASE,
      planted,
      '-t',
      'planted pass',
      '--shard=1/2',
      '--json',
    );
    expect(JSON.parse(lines.join('\n'))).toMatchObject({ numPassedTests: 1 });
    expect(status).toBe(0);
  });

  it('does not take a filtered run for a result of the release tier', async () => {
    const args = ['--tier', 'release', OF_RELEASE, planted, '-t'];
    expect(await npmTest(...args, 'planted pass')).toMatchObject({
      status: 0,
      lines: ['1 passed, 0 failed, 0 skipped'],
    });
    expect(await npmTest(...args, 'planted failure')).toMatchObject({
      status: 1,
      lines: ['0 passed, 1 failed, 0 skipped'],
    });
  });

  it('has a help', async () => {
    const { status, lines } = await npmTest('--help');
    expect(lines[0]).toContain('Usage: npm test');
    expect(status).toBe(0);
  });

  it('tells its own options from those of jest, and values from patterns', async () => {
    expect(await readOptions(['-t=hello', 'a', '--tier', 'ci', '-w', '1', '--full', '4.0'])).toMatchObject({
      tier: 'ci',
      full: true,
      help: false,
      patterns: ['a', '4.0'],
      jestArgs: ['-t=hello', 'a', '-w', '1', '4.0'],
      isPartial: true,
    });
    expect(await readOptions(['--tier=release', '--coverage', '-i', 'a'])).toMatchObject({
      isPartial: false,
    });
  });

  it.each([
    ['--wacth', /Did you mean.*watch/],
    ['--teir=ci', 'Unknown option "teir"'],
    ['--tier=fast', 'Unknown tier "fast"'],
    ['--tier', 'argument missing'],
    ['--config=other.js', 'sets --config itself'],
  ])('rejects %s', async (arg, message) => {
    await expect(readOptions([arg])).rejects.toThrow(message);
  });

  it.each([
    ['an absolute path', ['--runTestsByPath', path.join(ROOT, SMALL)]],
    ['a regular expression', ['--testPathPatterns', SMALL.replaceAll('.', '\\.')]],
  ])('takes %s, as editors pass it', async (_, args) => {
    expect(selectRuns(await readOptions(args)).map(({ file }) => `spec/${file}`)).toEqual([SMALL]);
  });
});

describe('npm run test:release', () => {
  const argsOf = (script: string): string[] => script.replace('npm test -- ', '').split(' ');

  it('selects the embedded seeds, the matrix, "regression", the specs of earlier releases and the README', async () => {
    const options = await readOptions(argsOf(scripts['test:release']));
    expect(options).toMatchObject({ tier: 'release', isPartial: false });
    expect(selectCommands(options)).toEqual(
      COMMANDS.filter(
        ({ part, name }) => ['embedded-seeds', 'matrix'].includes(part) || name === 'benchmarks regression',
      ),
    );
    expect(
      selectRuns(options)
        .map(({ file, clusters }) => `${file} (${clusters})`)
        .sort(),
    ).toEqual([
      'integration/migration/earlierRelease.release.spec.ts (embedded)',
      'integration/migration/earlierRelease.release.spec.ts (real)',
      'integration/previousRelease.announcements.release.spec.ts (embedded)',
      'integration/previousRelease.release.spec.ts (embedded)',
      'integration/previousRelease.release.spec.ts (real)',
      'integration/previousRelease.topicId.release.spec.ts (embedded)',
      'package/previousRelease.release.spec.ts (embedded)',
      'package/readme.release.spec.ts (embedded)',
    ]);
    expect(idlePatterns(options, selectRuns(options), selectCommands(options))).toEqual([]);
  });

  it('fails at once if one of its names selects no step', async () => {
    const { status, stderr } = await npmTest('--tier', 'release', OF_RELEASE, 'renamed.spec', SMALL);
    expect(stderr).toContain(`No step of the release tier matches renamed.spec or ${SMALL}\n`);
    expect(status).toBe(2);
  });

  it('leaves the whole tier to "npm run test:all", which the weekly workflow runs', async () => {
    expect(await readOptions(argsOf(scripts['test:all']))).toMatchObject({ tier: 'release', jestArgs: [] });
    const workflow = readFileSync(path.join(ROOT, '.github/workflows/weekly.yml'), 'utf8');
    expect(workflow).toContain('npm run test:all -- "$ARGUMENT"');
  });
});

describe('the contributing page', () => {
  it('names steps of the release tier for the files and each folder of lib', async () => {
    const page = readFileSync(path.join(ROOT, 'docs/internals/contributing.md'), 'utf8');
    const [table = ''] = /^\| Folder in `lib\/`.*?\n\n/ms.exec(page) ?? [];
    const rows = [...table.matchAll(/^\| `?([\w ]*\w)`? +\| `(.+)`/gm)];
    const folders = readdirSync(path.join(ROOT, 'lib')).filter((name) => path.extname(name) === '');
    expect(rows.map(([, folder]) => folder)).toEqual(['its own files', ...folders.sort()]);

    const options = await readOptions([
      '--tier=release',
      ...rows.flatMap(([, , names = '']) => names.split(' ')),
    ]);
    expect(idlePatterns(options, selectRuns(options), selectCommands(options))).toEqual([]);
  });
});

describe('the list of repeated specs', () => {
  afterEach(() => jest.dontMock('../tools/runner/repeatedSpecs'));

  function allRunsWith(list: readonly string[]): unknown {
    jest.resetModules();
    jest.doMock('../tools/runner/repeatedSpecs', () => ({ REPEATED_SPECS: list }));
    return jest.requireActual<{ allRuns: typeof allRuns }>('../tools/runner/plan').allRuns();
  }

  it('decides which specs run on real servers, and REAL_IN_CI in which tier', () => {
    const realIn = (tier: Tier): string[] =>
      RUNS.filter((run) => run.clusters === 'real' && isInTier(run, tier)).map(({ file }) => file);
    expect(realIn('test')).toEqual([]);
    expect(realIn('ci').sort()).toEqual([...REAL_IN_CI].sort());
    expect([...realIn('ci'), ...realIn('release')].sort()).toEqual([...REPEATED_SPECS].sort());
  });

  it.each(['integration/renamed.spec.ts', 'unit/common/errorText.spec.ts'])('must not contain %s', (file) => {
    expect(() => allRunsWith([...REPEATED_SPECS, file])).toThrow(
      `no longer exist or are not integration specs: ${file}. Correct or remove`,
    );
  });

  it('must contain the specs of REAL_IN_CI', () => {
    expect(() => allRunsWith([])).toThrow(`repeatedSpecs.ts lacks: ${REAL_IN_CI.join(', ')}`);
  });
});

describe("on: 'both'", () => {
  const helper = (name: string): string => JSON.stringify(path.join(ROOT, 'spec/support/cluster', name));
  const START = `require(${helper('startCluster.ts')})
    .startCluster({ on: 'both', kafka: '3.9.1' })
    .then((cluster) => cluster.stop())`;
  let folder: string;
  beforeAll(() => {
    folder = mkdtempSync(path.join(tmpdir(), 'runner-'));
    writeFileSync(
      path.join(folder, 'planted.js'),
      `it('planted call', () => ${START});
       describe('planted', () => {
         require(${helper('useCluster.ts')}).useCluster({ kafka: '3.9.1' });
         it('helper', () => {});
       });`,
    );
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  /** Adds the two planted tests to a spec file, runs only those, and returns the report of jest. */
  async function plantIn(file: string): Promise<unknown> {
    const planted = `--setupFilesAfterEnv=${path.join(folder, 'planted.js')}`;
    return JSON.parse((await npxJest(file, planted, '-t', '^planted', '--json')).lines.join('\n'));
  }

  it('fails in an integration spec that is not listed, and says how to list it', async () => {
    const cure = "Add 'integration/example.spec.ts' to spec/tools/runner/repeatedSpecs.ts.";
    const failure = { status: 'failed', failureMessages: [expect.stringContaining(cure)] };
    expect(await plantIn('spec/integration/example.spec.ts')).toMatchObject({
      success: false,
      numRuntimeErrorTestSuites: 0,
      testResults: [{ assertionResults: [failure, failure, { status: 'pending' }] }],
    });
  });

  it.each([
    ['a listed spec', 'spec/integration/zookeeperGroup/topicsInTrouble.spec.ts'],
    ['a spec in another folder', SMALL],
  ])('works in %s', async (_, file) => {
    expect(await plantIn(file)).toMatchObject({ success: true, numPassedTests: 2 });
  });

  it('works outside jest', async () => {
    const outcome = await node('--import', 'tsx', '-e', `${START}.then(() => console.log('stopped'))`);
    expect(outcome).toMatchObject({ status: 0, lines: ['stopped'] });
  });
});

describe('the weekly workflow', () => {
  it('has a job for each command but the benchmarks, and for each shard', async () => {
    const jobs = await Promise.all(SLICES.map(({ argument }) => readOptions([argument])));
    expect(jobs.filter(({ isPartial }) => !isPartial).map(selectCommands)).toEqual(
      COMMANDS.filter(({ args }) => !args.includes('bench')).map((command) => [command]),
    );
    const shards = jobs.flatMap((job) => job.jest.shard ?? []);
    expect(shards.length).toBeGreaterThan(1);
    expect(shards).toEqual(shards.map((_, index) => `${index + 1}/${shards.length}`));
  });

  it('covers the specs of the release tier with shards', async () => {
    const first = await npmTest('--tier=release', '--listTests', '--shard=1/2');
    const second = await npmTest('--tier=release', '--listTests', '--shard=2/2');
    const all = filesOf('release');
    expect(new Set([...first.lines, ...second.lines])).toEqual(all);
    expect(Math.max(first.lines.length, second.lines.length)).toBeLessThan(all.size);
  });

  it('installs the packages that the contributing page names', () => {
    const read = (file: string): string => readFileSync(path.join(ROOT, file), 'utf8');
    const packages = /release tier also needs.*?apt-get install ([^\n]+)/s.exec(
      read('docs/internals/contributing.md'),
    );
    expect(read('.github/workflows/weekly.yml')).toContain(`  ${String(packages?.[1])}\n`);
  });
});
