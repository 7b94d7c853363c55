import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { filesIn } from './tarball';

const MANIFEST = /(^|\/)node_modules\/(@[^/]+\/)?[^/]+\/package\.json$/;

interface Installed {
  /** The number of packages, this one included. */
  readonly count: number;
  /** Each package as `NAME@VERSION`, sorted. A package that is installed under an alias has its real name. */
  readonly releases: readonly string[];
  /** The names of the packages that have an install script. */
  readonly withScripts: readonly string[];
}

/** Describes the packages in the node_modules of a project. */
export async function installedIn(project: string): Promise<Installed> {
  const files = await filesIn(project);
  const manifests = files.filter((file) => MANIFEST.test(file));
  const releases: string[] = [];
  const withScripts: string[] = [];
  for (const file of manifests) {
    const {
      name,
      version,
      scripts = {},
    } = JSON.parse(await readFile(path.join(project, file), 'utf8')) as {
      name: string;
      version: string;
      scripts?: object;
    };
    releases.push(`${name}@${version}`);
    const isNative = files.includes(path.posix.join(file, '../binding.gyp'));
    if (isNative || ['preinstall', 'install', 'postinstall'].some((step) => step in scripts))
      withScripts.push(name);
  }
  return { count: manifests.length, releases: releases.sort(), withScripts };
}
