import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from '../clients/runCommand';
import { buildOnce } from '../cluster/buildOnce';
import { CACHE } from '../cluster/kafkaJars';

const ROOT = path.resolve(__dirname, '../../..');

/**
 * Extracts lib/ and spec/support/ of an earlier commit from the Git history, and returns the folder. The extracted code
 * uses the npm packages that are installed now.
 */
export function sourcesOf(commit: string): Promise<string> {
  // The folder is named "build" so that the linter skips these sources.
  return buildOnce(path.join(CACHE, 'build', commit), async (folder) => {
    const archive = path.join(folder, 'sources.tar');
    await runCommand('git', [
      '-C',
      ROOT,
      'archive',
      '-o',
      archive,
      commit,
      'package.json',
      'lib',
      'spec/support',
    ]);
    await runCommand('tar', ['-xf', archive, '-C', folder]);
    await rm(archive);
  });
}

/**
 * Returns the path of memberProcess.ts as it was in `commit`. Pass it as the `script` option of a `NodeMember` to run
 * that commit's connector.
 */
export async function memberScriptOf(commit: string): Promise<string> {
  const support = path.join(await sourcesOf(commit), 'spec/support');
  const members = path.join(support, 'members');
  return path.join(existsSync(members) ? members : support, 'memberProcess.ts');
}
