import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { build } from 'esbuild';

const ROOT = path.resolve(__dirname, '../../..');

/**
 * Compiles a program and lib/ into one file, and returns its path. That file starts many times faster than the sources,
 * which matters in specs with many processes. It is below build/, so it finds the repository's packages.
 */
export async function bundleProgram(
  file: string,
  change: (code: string) => string = String,
): Promise<string> {
  return bundle(change(await readFile(file, 'utf8')), path.dirname(file));
}

/** The same for a program from the manual. The bundle is CommonJS, so its top-level `await` moves into a function. */
export function bundlePageProgram(code: string): Promise<string> {
  const IMPORTS = /^ *import .*;$/gm;
  const imports = code.match(IMPORTS) ?? [];
  return bundle(`${imports.join('\n')}\nvoid (async () => {${code.replace(IMPORTS, '')}})();`, ROOT);
}

async function bundle(contents: string, resolveDir: string): Promise<string> {
  const outfile = path.join(
    ROOT,
    'build/programs',
    `${createHash('sha256').update(contents).digest('hex')}.js`,
  );
  await build({
    stdin: { contents, loader: 'ts', resolveDir },
    alias: { 'zookeeper-consumer-connector': path.join(ROOT, 'lib/index.ts') },
    bundle: true,
    packages: 'external',
    platform: 'node',
    target: 'node20',
    outfile,
  });
  return outfile;
}
