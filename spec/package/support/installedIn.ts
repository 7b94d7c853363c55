import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { filesIn } from './tarball';

const MANIFEST = /(^|\/)node_modules\/(@[^/]+\/)?[^/]+\/package\.json$/;

/** The number of packages in a project, this one included, and the names of those with an install script. */
export async function installedIn(project: string): Promise<{ count: number; withScripts: string[] }> {
  const files = await filesIn(project);
  const manifests = files.filter((file) => MANIFEST.test(file));
  const withScripts: string[] = [];
  for (const file of manifests) {
    const { name, scripts = {} } = JSON.parse(await readFile(path.join(project, file), 'utf8')) as {
      name: string;
      scripts?: object;
    };
    const isNative = files.includes(path.posix.join(file, '../binding.gyp'));
    if (isNative || ['preinstall', 'install', 'postinstall'].some((step) => step in scripts))
      withScripts.push(name);
  }
  return { count: manifests.length, withScripts };
}
