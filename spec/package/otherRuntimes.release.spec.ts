import { copyFile, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { npmInstall, run } from './support/commands';
import { allReadWithout, NATIVE_LIBRARIES, READ_CODECS } from './support/readCodecs';
import { TARBALL } from './support/tarball';

describe('the package on other runtimes', () => {
  let folder: string;
  const runOn = async (runtime: string, ...args: string[]): Promise<string> =>
    run(path.join(folder, 'node_modules', '.bin', runtime), [...args, 'readCodecs.cjs'], folder);

  beforeAll(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'runtimes-'));
    await npmInstall(folder, [TARBALL, 'bun@1.5.0', 'deno@2.9.6']);
    await copyFile(READ_CODECS, path.join(folder, 'readCodecs.cjs'));
  });

  afterAll(() => rm(folder, { recursive: true, force: true }));

  it('reads all codecs on Bun', async () => {
    expect(await runOn('bun')).toBe(allReadWithout());
  });

  it('reads all codecs on Deno', async () => {
    expect(await runOn('deno', 'run', '--allow-all')).toBe(allReadWithout());
  });

  it('reads all codecs on Deno if native modules are forbidden', async () => {
    const allowed = ['env', 'net', 'read', 'sys'].map((what) => `--allow-${what}`);
    expect(await runOn('deno', 'run', ...allowed)).toBe(allReadWithout(...NATIVE_LIBRARIES));
  });
});
