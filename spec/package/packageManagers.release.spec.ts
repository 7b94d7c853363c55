import { copyFile, mkdtemp, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { name } from '../../package.json';
import { report } from '../support/report';
import { LIMIT_MS, npmInstall, ROOT, run } from './support/commands';
import { gitAddress } from './support/snapshot';
import { installedIn } from './support/installedIn';
import { allReadWithout, READ_CODECS } from './support/readCodecs';
import { filesIn, isBundled, packedFiles, TARBALL } from './support/tarball';

const MANAGERS = {
  pnpm10: { release: 'pnpm@10.34.10', bin: 'pnpm.cjs' },
  pnpm12: { release: 'pnpm@12.31.0', bin: 'pnpm.mjs' },
  yarn1: { release: 'yarn@1.22.22', bin: 'yarn.js' },
  yarn4: { release: '@yarnpkg/cli-dist@4.19.0', bin: 'yarn.js' },
};

const TRACE_LOADS = path.join(__dirname, 'fixture', 'traceLoads.cjs');

jest.setTimeout(LIMIT_MS);

let folder: string;
let tools: string;
let project: string;
let registry: string;
let git: string;

beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'managers-'));
  tools = await mkdtemp(path.join(folder, 'tools-'));
  const releases = Object.entries(MANAGERS).map(([alias, { release }]) => `${alias}@npm:${release}`);
  await npmInstall(tools, ['--ignore-scripts', '--no-bin-links', ...releases]);
  registry = (await run('npm', ['config', 'get', 'registry'], ROOT)).trim();
  git = await gitAddress(folder);
});

beforeEach(async () => {
  project = await mkdtemp(path.join(folder, 'project-'));
  await writeFile(path.join(project, 'package.json'), '{ "private": true }');
  await copyFile(READ_CODECS, path.join(project, 'readCodecs.cjs'));
});

afterAll(() => rm(folder, { recursive: true, force: true }));

function runManager(manager: keyof typeof MANAGERS, ...args: string[]): Promise<string> {
  const bin = path.join(tools, 'node_modules', manager, 'bin', MANAGERS[manager].bin);
  return run(process.execPath, [bin, ...args], project, {
    // Yarn has its own default registry, and Yarn 1 would take an earlier tarball of this name from its cache.
    [manager === 'yarn4' ? 'YARN_NPM_REGISTRY_SERVER' : 'YARN_REGISTRY']: registry,
    YARN_CACHE_FOLDER: path.join(folder, 'cache'),
    YARN_GLOBAL_FOLDER: path.join(folder, 'global'),
    YARN_ENABLE_TELEMETRY: 'false',
  });
}

/** Checks the installed files and the command. Returns what the program prints that reads all codecs. */
async function tryInstalled(): Promise<string> {
  const installed = await filesIn(await realpath(path.join(project, 'node_modules', name)));
  const isOwn = (file: string): boolean => !isBundled(file);
  expect(installed.filter(isOwn)).toEqual((await packedFiles()).filter(isOwn));
  const command = path.join(project, 'node_modules', '.bin', 'zkconsumer');
  expect(await run(command, ['--help'], project)).toContain('Usage: zkconsumer');
  report(`${expect.getState().currentTestName}: ${(await installedIn(project)).count} packages`);
  return run(process.execPath, ['readCodecs.cjs'], project);
}

/** The code block of installing.md that has this label. */
async function blockOf(label: string): Promise<string> {
  const page = await readFile(path.join(ROOT, 'docs/reference/installing.md'), 'utf8');
  const block = new RegExp(`^\`\`\`\\w+ ${label}\\n(.*?)^\`\`\`$`, 'ms').exec(page)?.[1];
  if (block === undefined) throw new Error(`installing.md has no code block with the label "${label}"`);
  return block;
}

/** npm 12 installs from git only with this option. Older versions do not know it and ignore it. */
const ALLOW_GIT = '--allow-git=root';
const PNPMS = ['pnpm10', 'pnpm12'] as const;

describe('the package from git', () => {
  it('works with npm, although snappy cannot be built', async () => {
    await npmInstall(project, [ALLOW_GIT, git]);
    expect(await tryInstalled()).toBe(allReadWithout());
  });

  it.each(PNPMS)('works with %s and the settings in installing.md', async (manager) => {
    const settings = (await blockOf('pnpm-git')).replace('git+URL#COMMIT', git);
    await writeFile(path.join(project, 'pnpm-workspace.yaml'), settings);
    await runManager(manager, 'add', git);
    expect(await tryInstalled()).toBe(allReadWithout());
    const { count, withScripts } = await installedIn(project);
    expect(count).toBeLessThanOrEqual(50);
    expect(withScripts).toEqual([]);
  });
});

describe('the tarball', () => {
  it.each(['npm', ...PNPMS] as const)('works with %s, and needs no setting', async (manager) => {
    await (manager === 'npm' ? npmInstall(project, [TARBALL]) : runManager(manager, 'add', TARBALL));
    expect(await tryInstalled()).toBe(allReadWithout());
    const { count, withScripts } = await installedIn(project);
    expect(count).toBeLessThanOrEqual(45);
    expect(withScripts).toEqual([]);
  });

  it('works with Yarn 1, although snappy cannot be built', async () => {
    await runManager('yarn1', 'add', '--non-interactive', `${name}@file:${TARBALL}`);
    expect(await tryInstalled()).toBe(allReadWithout());
  });

  it('works with Yarn 4, which has no node_modules', async () => {
    await runManager('yarn4', 'add', `${name}@file:${TARBALL}`);
    expect(await runManager('yarn4', 'node', 'readCodecs.cjs')).toBe(allReadWithout());
    expect(await runManager('yarn4', 'zkconsumer', '--help')).toContain('Usage: zkconsumer');
  });
});

describe('the packages that scanners report', () => {
  /** Writes the code block of installing.md that has this label into a file of the project. */
  async function applyOverrides(label: string, file: string): Promise<void> {
    await writeFile(path.join(project, file), await blockOf(label));
  }

  /** Returns the installed releases of the three packages, by the names in their own manifests. */
  async function reportedReleases(): Promise<string[]> {
    const { releases } = await installedIn(project);
    expect(releases).toContain('kafka-node@5.0.0');
    return releases.filter((release) => /^(buffers|snappy|uuid)@/.test(release));
  }

  const RAISED_UUID = [expect.stringMatching(/^uuid@11\./)];

  it('are only buffers with the tarball, and uuid is never loaded', async () => {
    await npmInstall(project, [TARBALL]);
    expect(await reportedReleases()).toEqual(['buffers@0.1.1']);
    const output = await run(process.execPath, ['--require', TRACE_LOADS, 'readCodecs.cjs'], project);
    const [read, required = ''] = output.split(/^/m);
    expect(read).toBe(allReadWithout());
    expect(JSON.parse(required)).toEqual(expect.arrayContaining(['buffers', 'snappy']));
    expect(JSON.parse(required)).not.toContain('uuid');
  });

  it('are replaced by the override for npm', async () => {
    await applyOverrides('npm', 'package.json');
    await npmInstall(project, [TARBALL]);
    expect(await reportedReleases()).toEqual([]);
    expect(await tryInstalled()).toBe(allReadWithout());
  });

  it('are replaced or raised by the overrides for npm and git, and stay away after a move to the tarball', async () => {
    await applyOverrides('npm-git', 'package.json');
    await npmInstall(project, [ALLOW_GIT, git]);
    expect(await reportedReleases()).toEqual(RAISED_UUID);
    expect((await installedIn(project)).withScripts).toEqual([]);
    expect(await tryInstalled()).toBe(allReadWithout());

    await applyOverrides('npm', 'package.json');
    await npmInstall(project, [TARBALL]);
    await run('npm', ['ci', '--prefer-offline'], project);
    expect(await reportedReleases()).toEqual([]);
    expect(await tryInstalled()).toBe(allReadWithout());
  });

  it("have overrides for npm and git that do not break the tarball's installation", async () => {
    await applyOverrides('npm-git', 'package.json');
    await npmInstall(project, [TARBALL]);
    await run('npm', ['ls', '--all'], project);
    expect(await tryInstalled()).toBe(allReadWithout());
  });

  describe.each([
    ['alone', ''],
    ['beside those for git', "  'kafka-node>uuid': '-'\n  'kafka-node>snappy': '-'\n"],
  ])("are replaced by pnpm's override, %s,", (_, others) => {
    it.each(PNPMS)('with %s', async (manager) => {
      await writeFile(path.join(project, 'pnpm-workspace.yaml'), (await blockOf('pnpm')) + others);
      await runManager(manager, 'add', TARBALL);
      expect(await reportedReleases()).toEqual([]);
      expect(await tryInstalled()).toBe(allReadWithout());
    });
  });

  it('are replaced or raised by the resolutions for Yarn 1', async () => {
    await applyOverrides('yarn1', 'package.json');
    await runManager('yarn1', 'add', '--non-interactive', `${name}@file:${TARBALL}`);
    expect(await reportedReleases()).toEqual(RAISED_UUID);
    expect(await tryInstalled()).toBe(allReadWithout());
  });

  it('are replaced or raised by the resolutions for Yarn 4', async () => {
    await applyOverrides('yarn4', 'package.json');
    await runManager('yarn4', 'add', `${name}@file:${TARBALL}`);
    // Yarn 4 has no node_modules, but its lock file names the package that each dependency resolves to.
    const lockFile = await readFile(path.join(project, 'yarn.lock'), 'utf8');
    const resolutions = lockFile.match(/(?<=resolution: ")(buffers|snappy|uuid)@[^"]+/g);
    expect(resolutions).toEqual([expect.stringMatching(/^uuid@npm:11\./)]);
    expect(await runManager('yarn4', 'node', 'readCodecs.cjs')).toBe(allReadWithout());
  });
});
