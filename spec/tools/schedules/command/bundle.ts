import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { build, type Plugin } from 'esbuild';

import { edited, type Edit } from '../../mutations/mutation';

export const ROOT = path.resolve(__dirname, '../../../..');

/** Compiles a program with the package into one file, which starts fast and does not change during a long run. */
export async function bundle(program: string, outfile: string, edits: readonly Edit[]): Promise<void> {
  const defect: Plugin = {
    name: 'defect',
    setup(bundler) {
      bundler.onLoad({ filter: /\.ts$/ }, async ({ path: file }) => {
        const own = edits.filter((edit) => path.join(ROOT, edit.file) === file);
        return own.length === 0
          ? null
          : { contents: own.reduce(edited, await readFile(file, 'utf8')), loader: 'ts' };
      });
    },
  };
  await build({
    entryPoints: [program],
    outfile,
    bundle: true,
    platform: 'node',
    target: 'node20',
    packages: 'external',
    logLevel: 'error',
    plugins: [defect],
  });
}
