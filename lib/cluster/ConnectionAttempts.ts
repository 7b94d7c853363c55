import type { BrokerConnection } from '../kafka/connection/BrokerConnection';

/** Has its own time limits, and stops soon after its signal is aborted. */
export type Attempt = (signal: AbortSignal) => Promise<BrokerConnection>;

/**
 * Opens one connection, whether or not anybody still waits for it. So it can take longer than the request that needed it.
 *
 * An attempt that takes long may be slow, or stuck at a silent broker, and only its end tells which. So another one can
 * run beside it, and the first connection wins. At most two run at a time: the oldest and the newest.
 */
export class ConnectionAttempts {
  /** Rejects when the newest attempt fails. */
  readonly result: Promise<BrokerConnection>;
  #resolve: (connection: BrokerConnection) => void = () => undefined;
  #reject: (reason: unknown) => void = () => undefined;
  /** Oldest first. Empty once the result is settled. */
  #running: AbortController[] = [];

  constructor(first: Attempt) {
    this.result = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    this.#start(first);
  }

  /** Has no effect once the result is settled. */
  add(attempt: Attempt): void {
    if (this.#running.length === 0) return;
    for (const replaced of this.#running.splice(1)) replaced.abort();
    this.#start(attempt);
  }

  /** Ends all attempts, and rejects the result unless it is settled. */
  abort(reason: unknown): void {
    this.#reject(reason);
    for (const running of this.#running.splice(0)) running.abort(reason);
  }

  #start(attempt: Attempt): void {
    const own = new AbortController();
    this.#running.push(own);
    attempt(own.signal).then(
      (connection) => {
        if (own.signal.aborted) {
          connection.close();
          return;
        }
        this.#resolve(connection);
        for (const running of this.#running.splice(0)) if (running !== own) running.abort();
      },
      (error: unknown) => {
        if (own === this.#running.at(-1)) this.abort(error);
        else this.#running = this.#running.filter((running) => running !== own);
      },
    );
  }
}
