import path from 'node:path';
import { pathToFileURL } from 'node:url';

import { ROOT, run } from './commands';

const AUTHOR = ['-c', 'user.name=spec', '-c', 'user.email=spec@localhost', '-c', 'commit.gpgSign=false'];

/** What npm can install from: a new repository in `folder`, with the files of this one as they are now, committed or not. */
export async function gitAddress(folder: string): Promise<string> {
  const repository = path.join(folder, 'repository.git');
  const git = (...args: string[]): Promise<string> =>
    run('git', [...AUTHOR, `--git-dir=${repository}`, `--work-tree=${ROOT}`, ...args], ROOT);
  await git('init', '--quiet');
  await git('add', '--all');
  await git('commit', '--quiet', '--no-verify', '--message=package');
  return `git+${pathToFileURL(repository).href}#${(await git('rev-parse', 'HEAD')).trim()}`;
}
