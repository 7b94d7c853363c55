import { createRequire } from 'node:module';

import { errorText } from '../../common/errorText';

/** One message for each optional library that failed to load, oldest first. */
const failures: string[] = [];

/** Log messages about the optional libraries that this process needed but could not load. Entries are never removed. */
export const libraryFailures: readonly string[] = failures;

/**
 * Returns a `require` that bundlers do not follow. They would fail on a native module, or omit a WebAssembly file. Call it
 * only while a `Library` loads, because it throws in an ES module bundle, which has no `__filename`.
 */
export function unbundledRequire(): NodeJS.Require {
  return createRequire(__filename);
}

/**
 * Loads a library on first use. The connector has a slower way to do the same job, except for zstd before Node 22.15.
 * Loading can fail, because a library needs a native module, a WebAssembly file or internals of node:zlib.
 */
export class Library<Api> {
  readonly #name: string;
  readonly #job: string;
  readonly #load: () => Api;
  #api: Api | null | undefined;

  constructor(name: string, job: string, load: () => Api) {
    this.#name = name;
    this.#job = job;
    this.#load = load;
  }

  /** Returns the package's API, loading it if necessary. Returns null if the package cannot be loaded. */
  get(): Api | null {
    if (this.#api !== undefined) return this.#api;
    try {
      this.#api = this.#load();
    } catch (error) {
      this.#api = null;
      const [why] = errorText(error).split('\n');
      failures.push(`${this.#job} is slower, because ${this.#name} cannot be loaded: ${why ?? ''}`);
    }
    return this.#api;
  }

  /** Discards the loaded API, so that the next `get` creates it again. */
  forget(): void {
    this.#api = undefined;
  }
}
