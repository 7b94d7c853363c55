import { performance } from 'node:perf_hooks';
import { setTimeout as delay } from 'node:timers/promises';

import type { ZookeeperAdmin } from './cluster/ZookeeperAdmin';

const PAUSE_MS = 2;

/** Polls a znode on one ZooKeeper server, to find out when that server deleted the znode. */
export class NodeSights implements AsyncDisposable {
  /**
   * When the last request that still found the znode was sent, by `performance.now()`. The znode was deleted after this
   * time.
   */
  presentAtMs = 0;
  /**
   * When a response first showed that the znode was gone, by `performance.now()`, or 0 until then. The znode was
   * deleted before this time.
   */
  absentAtMs = 0;
  readonly #stopping = new AbortController();
  readonly #looking: Promise<void>;

  /** @param onLook - called before each request that checks whether the znode exists */
  constructor(admin: ZookeeperAdmin, path: string, onLook: () => void = () => undefined) {
    this.#looking = this.#run(admin, path, onLook);
    this.#looking.catch(() => undefined); // disposing of this object rethrows the error
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort();
    await this.#looking;
  }

  async #run(admin: ZookeeperAdmin, path: string, onLook: () => void): Promise<void> {
    while (this.absentAtMs === 0 && !this.#stopping.signal.aborted) {
      onLook();
      const askedMs = performance.now();
      if (await admin.exists(path)) this.presentAtMs = askedMs;
      else this.absentAtMs = performance.now();
      await delay(PAUSE_MS);
    }
  }
}
