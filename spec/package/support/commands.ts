import { execFile } from 'node:child_process';
import { realpath } from 'node:fs/promises';
import path from 'node:path';

export const ROOT = path.resolve(__dirname, '../../..');

/** Only ends what hangs: on a busy machine, an installation from git takes minutes. */
export const LIMIT_MS = 1_500_000;

/** The install script of kafka-node's optional snappy then downloads nothing, and fails as it does without a compiler. */
const NO_NATIVE_BUILDS = {
  npm_config_build_from_source: 'snappy',
  npm_config_nodedir: path.join(ROOT, 'no-headers'),
};

/** Stdout of a command; the error contains all that it printed. */
export async function run(
  command: string,
  args: readonly string[],
  cwd: string,
  variables: NodeJS.ProcessEnv = {},
): Promise<string> {
  return new Promise((resolve, reject) => {
    const env = { ...process.env, ...NO_NATIVE_BUILDS, ...variables };
    const options = { cwd, env, timeout: LIMIT_MS, maxBuffer: 64 << 20 };
    const child = execFile(command, args, options, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else reject(new Error(`${command} ${args.join(' ')}: ${error.message}\n${stdout}${stderr}`.trim()));
    });
    child.stdin?.end();
  });
}

/** Into an empty folder, as a user would; what is in npm's cache is not asked for again. */
export async function npmInstall(folder: string, packages: readonly string[]): Promise<void> {
  const options = ['--no-audit', '--no-fund', '--prefer-offline'];
  // With a symbolic link in the prefix, as on macOS, npm records a tarball's path wrongly, and `npm ls` then rejects it.
  await run('npm', ['install', '--prefix', await realpath(folder), ...options, ...packages], folder);
}
