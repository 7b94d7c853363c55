import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import path from 'node:path';

import { importsOf } from './plan';

/** Files that do not count as code: documentation, and the results that the checks write. */
const NOT_CODE = /\.md$|^docs\/|^bench\/results\/|^spec\/tools\/matrix\/results\.json$/;
/** Matches the folder of a tool or of a kind of spec. Code outside these folders is shared by every step. */
const OWN_FOLDER = /^(bench|spec\/tools\/(?!runner\/)[^/]+|spec\/(?!(support|fixtures|tools)\/)[^/]+)\//;

const isSpec = (name: string): boolean => name.endsWith('.spec.ts');
const folderOf = (name: string): string | undefined => OWN_FOLDER.exec(name)?.[0];
const hash = (data: string | Buffer): string => createHash('sha256').update(data).digest('hex').slice(0, 12);

/**
 * A snapshot of the hashes of all code in a clone, committed or not. The release tier uses it to decide which earlier
 * results are still valid.
 */
export class Code {
  readonly #files = new Map<string, { readonly hash: string; readonly imports: readonly string[] }>();

  constructor(root: string) {
    const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
    for (const name of execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\0').sort()) {
      const file = path.join(root, name);
      if (NOT_CODE.test(name) || !statSync(file, { throwIfNoEntry: false })?.isFile()) continue;
      const imports = importsOf(file).map((target) => path.relative(root, target));
      this.#files.set(name, { hash: hash(readFileSync(file)), imports });
    }
  }

  /**
   * Returns one hash for the shared code, the given spec files and folders, and everything that they import. A spec
   * also depends on each whole folder from which it imports, because helpers and tools start other programs in their
   * folder by path.
   */
  hashOf(sources: readonly string[]): string {
    const names = [...this.#files.keys()];
    const specs = sources.filter(isSpec);
    const folders = new Set([
      ...sources,
      ...[...this.#withImports(specs)].flatMap((one) => folderOf(one) ?? []),
    ]);
    const helpers = names.filter((name) => !isSpec(name) && folders.has(folderOf(name) ?? ''));
    const own = this.#withImports([...specs, ...helpers]);
    const counted = names.filter((name) => own.has(name) || folderOf(name) === undefined);
    return hash(JSON.stringify(counted.map((name) => [name, this.#files.get(name)?.hash])));
  }

  #withImports(names: readonly string[]): Set<string> {
    const reached = new Set(names);
    for (const name of reached)
      for (const target of this.#files.get(name)?.imports ?? []) reached.add(target);
    return reached;
  }
}
