import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { performance } from 'node:perf_hooks';

import type { KeyContexts } from '../../security/TlsContexts';
import type { ConfigKey, ResolvedConfig } from '../configTable';
import type { SecurityInput } from './securityInput';

/**
 * How long to wait before retrying a failed reload of the key store and trust store, if their files have not changed
 * since. A retry can succeed with the same files, for example if a store's password is updated a moment after the store
 * itself.
 */
const RETRY_AFTER_MS = 5000;

export interface LoadedStores {
  readonly contexts: KeyContexts;
  /**
   * When the next trusted CA certificate expires, in milliseconds since the Unix epoch. The stores must be reloaded
   * then.
   */
  readonly validUntil: number;
}

/** Loads the key store and trust store, and reloads them when their files change. */
export class StoreRenewal {
  readonly #input: SecurityInput;
  readonly #load: (input: SecurityInput) => LoadedStores | undefined;
  /** The paths of the store files. They are absolute, because the working directory may change. */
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

  /** Loads the stores for the first time. Returns undefined if a problem was reported. */
  first(): KeyContexts | undefined {
    // Record the size and modification time of the files before reading them, so that a change during the read triggers
    // a reload later.
    this.#version = this.#currentVersion();
    const loaded = this.#load(this.#input);
    this.#validUntil = loaded?.validUntil ?? Infinity;
    return loaded?.contexts;
  }

  /** Reloads the stores if necessary. Returns undefined if nothing has changed, or if the new stores cannot be used. */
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

/**
 * Returns a string that changes whenever the file does. It follows symbolic links, because Kubernetes updates the files
 * of a secret by replacing a link.
 */
function versionOf(path: string): string {
  try {
    const stats = statSync(path);
    return stats.isFile() ? [stats.ino, stats.size, stats.mtimeMs, stats.ctimeMs].join() : 'no file';
  } catch {
    return 'no file';
  }
}
