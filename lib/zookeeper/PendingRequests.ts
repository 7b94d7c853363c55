import type { Deadline } from '../common/Deadline';
import { codeOfResponse, ZookeeperFailure, type FailureCode } from './sessionTypes';

/** A Node callback. The package calls it at most once, or never. */
export type Callback<T> = (error: unknown, value?: T) => void;

/**
 * Requests that were sent and have no response yet. Each ends with its response, at its deadline, or with the
 * connection.
 */
export class PendingRequests {
  /** Functions that each fail one request. */
  readonly #inFlight = new Set<(failure: ZookeeperFailure) => void>();
  /** Called for each error response, after its request has been rejected. */
  readonly #onFailure: (code: FailureCode) => void;

  constructor(onFailure: (code: FailureCode) => void) {
    this.#onFailure = onFailure;
  }

  /** `start` sends the request, and the callback receives the response. */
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
