import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { performance } from 'node:perf_hooks';

import type { KeyContexts } from '../../security/TlsContexts';
import type { ConfigKey, ResolvedConfig } from '../configTable';
import type { SecurityInput } from './securityInput';

/** A failure may have another cause than the file, such as a password that is renewed a moment later. */
const RETRY_AFTER_MS = 5000;

export interface LoadedStores {
  readonly contexts: KeyContexts;
  /** When the next trusted issuer expires, in milliseconds since 1970. The stores must be loaded again then. */
  readonly validUntil: number;
}

/** Loads the stores, and loads them again when their files have changed. */
export class StoreRenewal {
  readonly #input: SecurityInput;
  readonly #load: (input: SecurityInput) => LoadedStores | undefined;
  /** Absolute, because the working directory may change. */
  readonly #paths = new Map<ConfigKey, string>();
  #version = '';
  #validUntil = Infinity;
  #failedAtMs: number | undefined;

  constructor(input: SecurityInput, load: (input: SecurityInput) => LoadedStores | undefined) {
    this.#input = input;
    this.#load = load;
    for (const name of ['ssl.truststore.location', 'ssl.keystore.location'] as const) {
      const location = input.valueOf(name);
      if (location !== undefined) this.#paths.set(name, resolve(location));
    }
  }

  /** Undefined if a problem was reported. */
  first(): KeyContexts | undefined {
    // Taken before reading, so that a change in between is noticed.
    this.#version = this.#currentVersion();
    const loaded = this.#load(this.#input);
    this.#validUntil = loaded?.validUntil ?? Infinity;
    return loaded?.contexts;
  }

  /** Undefined if nothing has changed, or if the new stores cannot be used. */
  renewed(): KeyContexts | undefined {
    const version = this.#currentVersion();
    const isChanged = version !== this.#version;
    const hasFailed = this.#failedAtMs !== undefined;
    if (!isChanged && !this.#isDue()) return undefined;
    this.#version = version;
    const input = this.#freshInput();
    const loaded = this.#load(input);
    this.#failedAtMs = loaded ? undefined : performance.now();
    this.#validUntil = loaded?.validUntil ?? Infinity;
    if (!loaded && (isChanged || !hasFailed)) {
      input.warnLater(
        `The previous certificates and keys stay in use, because the new ones cannot be read: ${input.problems.join('. ')}.`,
      );
    }
    return loaded?.contexts;
  }

  #isDue(): boolean {
    if (this.#failedAtMs === undefined) return Date.now() > this.#validUntil;
    return performance.now() - this.#failedAtMs >= RETRY_AFTER_MS;
  }

  #freshInput(): SecurityInput {
    const input = this.#input.again();
    return {
      ...input,
      valueOf: <K extends ConfigKey>(name: K) =>
        (this.#paths.get(name) as ResolvedConfig[K] | undefined) ?? input.valueOf(name),
      mayOpenPipes: false,
    };
  }

  #currentVersion(): string {
    return Array.from(this.#paths.values(), versionOf).join();
  }
}

/** Follows links, which is how Kubernetes replaces the files of a secret. */
function versionOf(path: string): string {
  try {
    const stats = statSync(path);
    return stats.isFile() ? [stats.ino, stats.size, stats.mtimeMs, stats.ctimeMs].join() : 'no file';
  } catch {
    return 'no file';
  }
}
