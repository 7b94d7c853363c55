import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';

/**
 * Fills the cache of tsx before the tests of the file. Otherwise their first processes would each compile the library
 * within the limit for their start, which takes minutes on a busy machine.
 *
 * @param modules - paths from the root of the project
 */
export function precompile(...modules: readonly string[]): void {
  beforeAll(async () => {
    const paths = ['tsx/cjs', ...modules.map((one) => path.resolve(__dirname, '../..', one))];
    await promisify(execFile)(process.execPath, [
      ...paths.flatMap((one) => ['--require', one]),
      '--eval',
      '0',
    ]);
  });
}
