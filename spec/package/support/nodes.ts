import { mkdir } from 'node:fs/promises';
import path from 'node:path';

import { isFull } from '../../support/isFull';
import { npmInstall } from './commands';

/** The oldest that is supported, and the newest of each line. CI tries only both ends. */
export const NODES = ['20.0.0', ...(isFull() ? ['20.20.2', '22.23.5'] : []), '24.22.3'];

/** Installs them below this folder. */
export async function installNodes(folder: string, versions = NODES): Promise<void> {
  const platform = `${process.platform}-${process.arch}`;
  await mkdir(path.join(folder, 'nodes'));
  const nodes = versions.map((version) => `node-${version}@npm:node-${platform}@${version}`);
  await npmInstall(path.join(folder, 'nodes'), nodes);
}

export function nodeIn(folder: string, version: string): string {
  return path.join(folder, 'nodes', 'node_modules', `node-${version}`, 'bin', 'node');
}
