import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cp, mkdir, readFile, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';

import { BUILD, CLIENTS_FOLDER, compile, ROOT } from '../build';
import { UsageError } from '../options';

const run = promisify(execFile);

/**
 * Builds the package as of the commit `revision`, unless that build exists already. Returns the commit's hash, its
 * `build` directory, and a `folder` with copies of the current benchmark clients. Those copies load the package from
 * `build`.
 */
export async function buildCommit(
  revision: string,
): Promise<{ commit: string; build: string; folder: string }> {
  const commit = await hashOf(revision);
  const build = path.join(BUILD, 'commits', commit);
  if (!existsSync(path.join(build, 'lib'))) await buildLib(commit, build);
  for (const name of ['bench', 'spec'])
    await cp(path.join(BUILD, name), path.join(build, name), { recursive: true });
  return { commit, build, folder: path.join(build, path.relative(BUILD, CLIENTS_FOLDER)) };
}

async function hashOf(revision: string): Promise<string> {
  try {
    const args = ['rev-parse', '--verify', '--short', '--end-of-options', `${revision}^{commit}`];
    return (await run('git', args, { cwd: ROOT })).stdout.trim();
  } catch (error) {
    throw new UsageError(`Cannot compare with "${revision}", which is not a commit of this clone`, {
      cause: error,
    });
  }
}

async function buildLib(commit: string, build: string): Promise<void> {
  const sources = path.join(build, 'sources');
  const archive = path.join(sources, 'sources.tar');
  await mkdir(sources, { recursive: true });
  try {
    await run('git', ['archive', '--output', archive, commit], { cwd: ROOT });
    await run('tar', ['-xf', archive], { cwd: sources });
    await compile(sources, 'tsconfig.build.json', 'dist');
    await installChangedDependencies(sources, build);
    // Rename last, so that an interrupted build is not mistaken for a finished one.
    await rename(path.join(sources, 'dist'), path.join(build, 'lib'));
  } finally {
    await rm(sources, { recursive: true });
  }
}

/**
 * Gives a build its own version of each dependency that has changed since. With a newer one it might take a slower path,
 * which would hide a regression.
 */
async function installChangedDependencies(sources: string, build: string): Promise<void> {
  const current = await dependenciesOf(ROOT);
  const changed = (await dependenciesOf(sources)).filter((one) => !current.includes(one));
  if (changed.length > 0)
    await run('npm', ['install', '--no-save', '--ignore-scripts', '--prefix', build, ...changed]);
}

async function dependenciesOf(folder: string): Promise<string[]> {
  const manifest = await readFile(path.join(folder, 'package.json'), 'utf8');
  const { dependencies } = JSON.parse(manifest) as { dependencies: Record<string, string> };
  return Object.entries(dependencies).map(([name, version]) => `${name}@${version}`);
}
