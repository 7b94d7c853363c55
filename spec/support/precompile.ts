import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';

/**
 * Fills the compile cache of tsx before the tests of a spec file. Otherwise, the first child processes would each have
 * to compile the library within their startup timeout, and compiling takes minutes on a busy machine.
 *
 * @param modules - the modules to compile, as paths relative to the project root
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
