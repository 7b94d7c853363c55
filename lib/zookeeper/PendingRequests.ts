import type { Deadline } from '../common/Deadline';
import { codeOfResponse, ZookeeperFailure, type FailureCode } from './sessionTypes';

/** A Node-style callback. node-zookeeper-client calls it at most once, and may never call it. */
export type Callback<T> = (error: unknown, value?: T) => void;

/**
 * Tracks the ZooKeeper requests that are in flight. A request ends when its response arrives, when its deadline passes,
 * or when the connection is lost.
 */
export class PendingRequests {
  /** For each request in flight, the function that rejects it. */
  readonly #inFlight = new Set<(failure: ZookeeperFailure) => void>();
  /** Called for each error response, after its request has been rejected. */
  readonly #onFailure: (code: FailureCode) => void;

  constructor(onFailure: (code: FailureCode) => void) {
    this.#onFailure = onFailure;
  }

  /** Sends a request by calling `start`, and returns a promise for the result that `start` passes to its callback. */
  send<T>(deadline: Deadline, start: (callback: Callback<T>) => void): Promise<T> {
    return new Promise((resolve, reject) => {
      const finish = (): boolean => {
        endWait();
        return this.#inFlight.delete(fail);
      };
      const fail = (failure: ZookeeperFailure): void => {
        if (finish()) reject(failure);
      };
      const endWait = deadline.watch(() =>
        fail(new ZookeeperFailure('DEADLINE', 'ZooKeeper did not respond in time')),
      );
      this.#inFlight.add(fail);
      try {
        start((error, value) => {
          if (!error) {
            if (finish()) resolve(value as T);
            return;
          }
          const failure = failureOf(error);
          fail(failure);
          this.#onFailure(failure.code);
        });
      } catch (error) {
        fail(new ZookeeperFailure('REFUSED', error instanceof Error ? error.message : String(error)));
      }
    });
  }

  failAll(failure: ZookeeperFailure): void {
    for (const fail of [...this.#inFlight]) fail(failure);
  }
}

function failureOf(error: unknown): ZookeeperFailure {
  const { code, message } = error as { code?: unknown; message?: unknown };
  return new ZookeeperFailure(codeOfResponse(code), String(message));
}
