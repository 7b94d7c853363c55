import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { npmInstall, run } from './support/commands';
import { allReadWithout, NATIVE_LIBRARIES, READ_CODECS } from './support/readCodecs';
import { TARBALL } from './support/tarball';
import { runThreadProgram, threadProgram } from './support/threadProgram';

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

  it('lets work in a thread check its signal on Deno', async () => {
    const work =
      'export default (_, { signal }) => { signal.throwIfAborted(); console.log(String(signal.aborted)); };';
    await writeFile(path.join(folder, 'work.mjs'), work);
    await writeFile(path.join(folder, 'thread.cjs'), threadProgram('cjs', './work.mjs'));
    const deno = path.join(folder, 'node_modules', '.bin', 'deno');
    expect(await runThreadProgram(deno, ['run', '--allow-all', 'thread.cjs'], folder)).toEqual({
      lines: ['false', 'false'],
      committed: 2,
    });
  });

  it('reads all codecs on Deno if native modules are forbidden', async () => {
    const allowed = ['env', 'net', 'read', 'sys'].map((what) => `--allow-${what}`);
    expect(await runOn('deno', 'run', ...allowed)).toBe(allReadWithout(...NATIVE_LIBRARIES));
  });
});
