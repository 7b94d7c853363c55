import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import path from 'node:path';

import { importsOf } from './plan';

/** The results that the checks write, which do not count as code. */
const RESULTS = /^bench\/results\/|^spec\/tools\/matrix\/results\.json$|^docs\/reference\/compatibility\.md$/;
/** The pages count only for the specs that read one, for example to run its code. */
const PAGE = /\.md$|^docs\//;
/** The end of a string with a page's name. Such names are often computed, so a spec with one depends on all pages. */
const PAGE_NAME = /\.md['"`]/;
/**
 * Matches the folders that only some tests depend on: bench/, a tool's folder (such as spec/tools/fuzz/), or a folder
 * of specs (such as spec/unit/). All other code counts as shared, so changing it invalidates all earlier test results.
 */
const OWN_FOLDER = /^(bench|spec\/tools\/(?!runner\/)[^/]+|spec\/(?!(support|fixtures|tools)\/)[^/]+)\//;

const isSpec = (name: string): boolean => name.endsWith('.spec.ts');
const folderOf = (name: string): string | undefined => OWN_FOLDER.exec(name)?.[0];
const hash = (data: string | Buffer): string => createHash('sha256').update(data).digest('hex').slice(0, 12);

interface CodeFile {
  readonly hash: string;
  readonly imports: readonly string[];
  readonly namesPage: boolean;
}

/**
 * A snapshot of the hashes of all code files in a clone, committed or not. `npm run test:all` uses the hashes to decide
 * which results of earlier runs are still valid.
 */
export class Code {
  readonly #files = new Map<string, CodeFile>();

  constructor(root: string) {
    const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
    for (const name of execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\0').sort()) {
      const file = path.join(root, name);
      if (RESULTS.test(name) || !statSync(file, { throwIfNoEntry: false })?.isFile()) continue;
      const bytes = readFileSync(file);
      const imports = PAGE.test(name) ? [] : importsOf(file).map((target) => path.relative(root, target));
      const namesPage = name.startsWith('spec/') && PAGE_NAME.test(bytes.toString());
      this.#files.set(name, { hash: hash(bytes), imports, namesPage });
    }
  }

  /**
   * Returns one hash of all the code that a test depends on: the shared code (such as lib/), the spec files and folders
   * in `sources`, and everything that those import. If a spec or its imports name a page, the pages count too.
   *
   * An imported helper may start other files in its folder as child processes, which no import reveals. So if a spec
   * imports from a folder such as spec/tools/fuzz/, all files in that folder except specs are hashed too.
   */
  hashOf(sources: readonly string[]): string {
    const names = [...this.#files.keys()];
    const specs = sources.filter(isSpec);
    const imported = [...this.#withImports(specs)];
    const folders = new Set([...sources, ...imported.flatMap((one) => folderOf(one) ?? [])]);
    const readsPages = imported.some((name) => this.#files.get(name)?.namesPage === true);
    const helpers = names.filter((name) => !isSpec(name) && folders.has(folderOf(name) ?? ''));
    const own = this.#withImports([...specs, ...helpers]);
    const counted = names.filter((name) =>
      PAGE.test(name) ? readsPages : own.has(name) || folderOf(name) === undefined,
    );
    return hash(JSON.stringify(counted.map((name) => [name, this.#files.get(name)?.hash])));
  }

  #withImports(names: readonly string[]): Set<string> {
    const reached = new Set(names);
    for (const name of reached)
      for (const target of this.#files.get(name)?.imports ?? []) reached.add(target);
    return reached;
  }
}
