import type { BrokerConnection } from '../kafka/connection/BrokerConnection';

/** One attempt to open a connection. It must apply its own timeouts, and stop soon after its signal is aborted. */
export type Attempt = (signal: AbortSignal) => Promise<BrokerConnection>;

/**
 * Opens one broker connection. Connecting continues even if the request that needed the connection has timed out.
 *
 * A slow attempt cannot be told apart from one that is stuck at an unresponsive broker. Callers can therefore add a
 * parallel attempt, and the first one to connect wins. At most two attempts run at a time: the oldest and the newest.
 */
export class ConnectionAttempts {
  /** Resolves with the first connection that opens. Rejects when the newest attempt fails. */
  readonly result: Promise<BrokerConnection>;
  #resolve: (connection: BrokerConnection) => void = () => undefined;
  #reject: (reason: unknown) => void = () => undefined;
  /** The abort controllers of the running attempts, oldest first. Empty once `result` has settled. */
  #running: AbortController[] = [];

  constructor(first: Attempt) {
    this.result = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    this.#start(first);
  }

  /** Starts another attempt, and aborts all earlier ones except the oldest. Does nothing once `result` has settled. */
  add(attempt: Attempt): void {
    if (this.#running.length === 0) return;
    for (const replaced of this.#running.splice(1)) replaced.abort();
    this.#start(attempt);
  }

  /** Aborts all attempts, and rejects `result` if it has not settled yet. */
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
