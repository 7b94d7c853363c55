import { ConnectorError } from '../common/errors';
import { untilAborted } from '../common/signals';
import type { BrokerConnection } from '../kafka/connection/BrokerConnection';
import { ConnectionAttempts, type Attempt } from './ConnectionAttempts';

/** If a caller has given up, later ones try a new connection while what it waited for is this much overdue. */
const SILENT_MS = 1_000;

interface Call {
  readonly startedMs: number;
}

/**
 * A connection that several callers use at once. A caller that gives up only stops waiting: the requests of the others
 * must not fail, and the next caller can use a connection that opens later. A retired connection gets no new callers,
 * and closes after its last one.
 */
export class SharedConnection {
  readonly #open: Attempt;
  readonly #opening: ConnectionAttempts;
  /** Null while it is being opened. */
  #connection: BrokerConnection | null = null;
  /** The calls that somebody waits for. */
  readonly #calls = new Set<Call>();
  /** The calls that have taken too long for their callers, and whose work has not ended yet. */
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

  /** Whether new callers may use it. */
  get isUsable(): boolean {
    if (this.#isRetired) return false;
    return this.#connection === null || (this.isOpen && !this.#isSilent);
  }

  /** Whether no request is pending on it. */
  get isIdle(): boolean {
    return this.#calls.size === 0 && this.#overdue.size === 0;
  }

  get isOpen(): boolean {
    return this.#connection?.closed === false;
  }

  /** Whether nothing is left of it. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Rejects with the reason of the signal as soon as it is aborted. */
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

  /** The running calls go on, but count as if their callers had given up. */
  markOverdue(): void {
    for (const call of this.#calls) this.#overdue.add(call);
  }

  retire(): void {
    this.#isRetired = true;
    this.#closeIfUnused();
  }

  /** Fails the requests of all callers. */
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
