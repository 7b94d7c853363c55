import PQueue from 'p-queue';

import { MAX_IN_FLIGHT } from '../../common/inParallel';
import type { Znode, ZookeeperSession } from '../../zookeeper/ZookeeperSession';

/** Reads znodes through a shared queue, which limits the requests in flight when many groups are read at once. */
export class ZookeeperReader {
  readonly session: ZookeeperSession;
  readonly #signal: AbortSignal;
  readonly #queue = new PQueue({ concurrency: MAX_IN_FLIGHT });

  /** @param signal - aborted when the session is closed; failed reads then reject with the signal's reason */
  constructor(session: ZookeeperSession, signal: AbortSignal) {
    this.session = session;
    this.#signal = signal;
  }

  children(path: string): Promise<string[] | null> {
    return this.run((session) => session.children(path));
  }

  read(path: string): Promise<Znode | null> {
    return this.run((session) => session.read(path));
  }

  run<T>(read: (session: ZookeeperSession) => Promise<T>): Promise<T> {
    return this.#queue.add(() => read(this.session)).catch(this.#explain);
  }

  readonly #explain = (error: unknown): never => {
    this.#signal.throwIfAborted();
    throw error;
  };
}
