import { execFileSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { build, type Plugin } from 'esbuild';

import { edited, type Edit } from '../../../support/Edit';

export const ROOT = path.resolve(__dirname, '../../../..');

const LIB = path.join(ROOT, 'lib');
const ENTRY_POINTS = [LIB, path.join(LIB, 'admin')];
const PROCESS_WIDE = path.join(__dirname, '../simulated/processWide.ts');

interface Changes {
  readonly edits: readonly Edit[];
  readonly commit: string | undefined;
}

/**
 * Bundles `program` and the library into one file. A bundle starts fast, and is not affected if the sources are edited
 * during a long run.
 */
export async function bundle(program: string, outfile: string, { edits, commit }: Changes): Promise<void> {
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
    plugins: commit === undefined ? [defect] : [packageAt(commit, path.dirname(outfile))],
  });
}

/**
 * Returns an esbuild plugin that loads the library from a Git commit, which is unpacked into `folder`. That covers the
 * connector, `GroupAdmin` and the one-per-process classes in `processWide.ts`. The embedded servers still come from the
 * working tree.
 */
function packageAt(commit: string, folder: string): Plugin {
  const archive = path.join(folder, 'lib.tar');
  execFileSync('git', ['archive', '--output', archive, commit, 'lib', 'package.json'], { cwd: ROOT });
  execFileSync('tar', ['-xf', archive], { cwd: folder });
  return {
    name: 'commit',
    setup(bundler) {
      bundler.onResolve({ filter: /\/lib(\/|$)/ }, async ({ path: wanted, importer, resolveDir }) => {
        const target = path.resolve(resolveDir, wanted);
        const isProcessWide = importer === PROCESS_WIDE;
        if (!isProcessWide && !ENTRY_POINTS.includes(target)) return null;
        const found = await bundler.resolve(`./${path.relative(LIB, target)}`, {
          kind: 'import-statement',
          resolveDir: path.join(folder, 'lib'),
        });
        // An older commit may lack a class that `processWide.ts` exports. Use the working tree's class then.
        return isProcessWide && found.errors.length > 0 ? null : found;
      });
    },
  };
}
