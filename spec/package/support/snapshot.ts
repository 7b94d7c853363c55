import path from 'node:path';
import { pathToFileURL } from 'node:url';

import { ROOT, run } from './commands';

const AUTHOR = ['-c', 'user.name=spec', '-c', 'user.email=spec@localhost', '-c', 'commit.gpgSign=false'];

/** Makes a repository with the files of this one as they are now, committed or not. Returns its commit. */
async function snapshot(repository: string): Promise<string> {
  const git = (...args: string[]): Promise<string> =>
    run('git', [...AUTHOR, `--git-dir=${repository}`, `--work-tree=${ROOT}`, ...args], ROOT);
  await git('init', '--quiet');
  await git('add', '--all');
  await git('commit', '--quiet', '--no-verify', '--message=package');
  return (await git('rev-parse', 'HEAD')).trim();
}

/** What npm can install from: a snapshot of this repository in `folder`. */
export async function gitAddress(folder: string): Promise<string> {
  const repository = path.join(folder, 'repository.git');
  return `git+${pathToFileURL(repository).href}#${await snapshot(repository)}`;
}

/** Clones a snapshot of this repository into `folder`, and returns the path of the clone. */
export async function freshClone(folder: string): Promise<string> {
  const repository = path.join(folder, 'repository.git');
  await snapshot(repository);
  await run('git', ['clone', '--quiet', repository, 'clone'], folder);
  return path.join(folder, 'clone');
}
