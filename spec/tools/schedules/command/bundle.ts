import { execFileSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { build, type Plugin } from 'esbuild';

import { edited, type Edit } from '../../mutations/mutation';

export const ROOT = path.resolve(__dirname, '../../../..');

const LIB = path.join(ROOT, 'lib');

interface Changes {
  readonly edits: readonly Edit[];
  readonly commit: string | undefined;
}

/** Compiles a program with the package into one file, which starts fast and does not change during a long run. */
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

/** Takes the connector and `GroupAdmin` from that commit, which it unpacks into the folder. The embedded servers stay as they are. */
function packageAt(commit: string, folder: string): Plugin {
  const archive = path.join(folder, 'lib.tar');
  execFileSync('git', ['archive', '--output', archive, commit, 'lib', 'package.json'], { cwd: ROOT });
  execFileSync('tar', ['-xf', archive], { cwd: folder });
  return {
    name: 'commit',
    setup(bundler) {
      bundler.onResolve({ filter: /\/lib(\/admin)?$/ }, ({ path: wanted, resolveDir }) => {
        const target = path.resolve(resolveDir, wanted);
        if (!target.startsWith(LIB)) return null;
        return bundler.resolve(`./${path.relative(LIB, target)}`, {
          kind: 'import-statement',
          resolveDir: path.join(folder, 'lib'),
        });
      });
    },
  };
}
