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
  const contents = change(await readFile(file, 'utf8'));
  const outfile = path.join(
    ROOT,
    'build/programs',
    `${createHash('sha256').update(contents).digest('hex')}.js`,
  );
  await build({
    stdin: { contents, loader: 'ts', resolveDir: path.dirname(file) },
    alias: { 'zookeeper-consumer-connector': path.join(ROOT, 'lib/index.ts') },
    bundle: true,
    packages: 'external',
    platform: 'node',
    target: 'node20',
    outfile,
  });
  return outfile;
}
