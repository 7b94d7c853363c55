import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';

const SPEC = path.resolve(__dirname, '../..');
/** The only module that chooses between embedded and real clusters. */
const CHOOSER = path.join(SPEC, 'support/cluster/startCluster.ts');
const RELATIVE_IMPORT = /\b(?:from |import |import\()'(\.[^']*)'/g;

/**
 * Whether a spec file (a path below spec/) imports `startCluster`, directly or through helpers. If not, it does the
 * same whatever kind of cluster is asked for.
 */
export function canUseRealClusters(file: string): boolean {
  const reached = new Set([path.join(SPEC, file)]);
  for (const module of reached) {
    for (const helper of helpersOf(module)) reached.add(helper);
    if (reached.has(CHOOSER)) return true;
  }
  return false;
}

/** The modules below spec/ that this one imports. */
function helpersOf(module: string): string[] {
  return [...readFileSync(module, 'utf8').matchAll(RELATIVE_IMPORT)]
    .flatMap(([, name]) => [`${name}.ts`, `${name}/index.ts`])
    .map((name) => path.resolve(path.dirname(module), name))
    .filter((helper) => helper.startsWith(SPEC + path.sep) && existsSync(helper));
}
