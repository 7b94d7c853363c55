import { ConnectorError } from '../common/errors';
import { untilAborted } from '../common/signals';
import type { BrokerConnection } from '../kafka/connection/BrokerConnection';
import { ConnectionAttempts, type Attempt } from './ConnectionAttempts';

/**
 * Once an abandoned request has been in flight for this long, the connection counts as unresponsive, and later callers
 * try a new connection.
 */
const SILENT_MS = 1_000;

interface Call {
  readonly startedMs: number;
}

/**
 * A connection that several callers use at once. If a caller aborts, it stops waiting, but the connection is left
 * alone. The requests of other callers therefore continue. A connection that is still being opened remains available to
 * the next caller.
 *
 * After `retire`, the connection accepts no new callers, and closes when the last one has finished.
 */
export class SharedConnection {
  readonly #open: Attempt;
  readonly #opening: ConnectionAttempts;
  /** The underlying connection. Null while it is being opened. */
  #connection: BrokerConnection | null = null;
  /** The calls whose callers are still waiting for the result. */
  readonly #calls = new Set<Call>();
  /** The calls that are still in flight although their callers have timed out or aborted. */
  readonly #overdue = new Set<Call>();
  #isRetired = false;
  #isClosed = false;

  constructor(open: Attempt) {
    this.#open = open;
    this.#opening = new ConnectionAttempts(open);
    this.#opening.result.then(
      (connection) => {
        this.#connection = connection;
        this.#overdue.clear();
        if (this.#isClosed) connection.close();
        else this.#closeIfUnused();
      },
      () => this.close(),
    );
  }

  /** True if new callers may use this connection: it is open or opening, and neither retired nor unresponsive. */
  get isUsable(): boolean {
    if (this.#isRetired) return false;
    return this.#connection === null || (this.isOpen && !this.#isSilent);
  }

  /** True if no request is in flight on this connection. */
  get isIdle(): boolean {
    return this.#calls.size === 0 && this.#overdue.size === 0;
  }

  get isOpen(): boolean {
    return this.#connection?.closed === false;
  }

  /** True once `close` has been called, so no connection or connection attempt remains. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Runs `work` once the connection is open. If the signal is aborted, rejects with its reason at once. */
  async use<T>(work: (connection: BrokerConnection) => T | Promise<T>, signal: AbortSignal): Promise<T> {
    if (this.#connection === null && this.#isSilent) {
      this.#overdue.clear();
      this.#opening.add(this.#open);
    }
    const call = { startedMs: performance.now() };
    const result = this.#opening.result.then((connection) => {
      signal.throwIfAborted();
      return work(connection);
    });
    this.#calls.add(call);
    try {
      return await untilAborted(result, signal);
    } finally {
      this.#calls.delete(call);
      if (signal.aborted) this.#overdue.add(call);
      const ended = (): boolean => this.#overdue.delete(call);
      result.then(ended, ended);
      this.#closeIfUnused();
    }
  }

  /** Marks all calls in flight as overdue, as if their callers had timed out. The calls are not cancelled. */
  markOverdue(): void {
    for (const call of this.#calls) this.#overdue.add(call);
  }

  retire(): void {
    this.#isRetired = true;
    this.#closeIfUnused();
  }

  /** Closes the connection at once, which fails all requests in flight. */
  close(): void {
    this.#isRetired = this.#isClosed = true;
    this.#opening.abort(new ConnectorError('BROKER_UNREACHABLE', 'the connection is no longer needed'));
    this.#connection?.close();
  }

  get #isSilent(): boolean {
    return [...this.#overdue].some(({ startedMs }) => performance.now() - startedMs >= SILENT_MS);
  }

  #closeIfUnused(): void {
    if (this.#isClosed || this.#calls.size > 0) return;
    if (this.#isRetired || this.#connection?.closed === true) this.close();
  }
}
