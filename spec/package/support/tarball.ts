import { mkdir, readdir, readFile, symlink } from 'node:fs/promises';
import path from 'node:path';

import { name, version } from '../../../package.json';
import { ROOT, run } from './commands';

export const TARBALL = path.join(ROOT, 'build', 'package', `${name}-${version}.tgz`);

/** Whether a path in the package belongs to a bundled one. */
export const isBundled = (file: string): boolean => file.startsWith('node_modules/');

/** The paths of the files in the tarball. */
export async function packedFiles(): Promise<string[]> {
  const lines = (await run('tar', ['-tzf', TARBALL], ROOT)).trim().split(/\r?\n/);
  return lines.map((line) => line.replace(/^package\//, '')).sort();
}

/** The paths of the files below a folder. */
export async function filesIn(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  return entries
    .filter((entry) => entry.isFile())
    .map((entry) => path.relative(folder, path.join(entry.parentPath, entry.name)).replaceAll(path.sep, '/'))
    .sort();
}

/** Puts the package into a project without npm: all other packages are linked from this clone. Returns its folder. */
export async function unpackInto(project: string, otherPackages: readonly string[] = []): Promise<string> {
  const modules = path.join(project, 'node_modules');
  const unpacked = path.join(modules, name);
  await mkdir(unpacked, { recursive: true });
  await run('tar', ['-xzf', TARBALL, '--strip-components=1'], unpacked);
  const { dependencies } = JSON.parse(await readFile(path.join(unpacked, 'package.json'), 'utf8')) as {
    dependencies: object;
  };
  for (const dependency of [...Object.keys(dependencies), ...otherPackages]) {
    await mkdir(path.dirname(path.join(modules, dependency)), { recursive: true });
    await symlink(path.join(ROOT, 'node_modules', dependency), path.join(modules, dependency));
  }
  return unpacked;
}
