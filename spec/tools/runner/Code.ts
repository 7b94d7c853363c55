import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import path from 'node:path';

import { importsOf } from './plan';

/** Prose, and what the checks write themselves. */
const NOT_CODE = /\.md$|^docs\/|^bench\/results\/|^spec\/tools\/matrix\/results\.json$/;
/** The folder of a tool, or of a kind of spec. All other code is shared by every step. */
const OWN_FOLDER = /^(bench|spec\/tools\/(?!runner\/)[^/]+|spec\/(?!(support|fixtures|tools)\/)[^/]+)\//;

const isSpec = (name: string): boolean => name.endsWith('.spec.ts');
const folderOf = (name: string): string | undefined => OWN_FOLDER.exec(name)?.[0];
const hash = (data: string | Buffer): string => createHash('sha256').update(data).digest('hex').slice(0, 12);

/** Hashes of the code that is in a clone at one moment, committed or not. They show which results still count. */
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
   * The hash of the shared code, these spec files and folders, and all that they import. A spec also depends on each
   * folder from which it imports, because helpers and tools start programs beside them by their paths.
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
