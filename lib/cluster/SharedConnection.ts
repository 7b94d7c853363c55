import { ConnectorError } from '../common/errors';
import { untilAborted } from '../common/signals';
import type { BrokerConnection } from '../kafka/connection/BrokerConnection';

/** If a caller has given up, later ones use a new connection while what it waited for is this much overdue. */
const SILENT_MS = 1_000;
/**
 * How long an attempt to connect continues without callers. Brokers of 0.9 may be recognised only after 2 s of
 * silence, and the next attempt should not have to wait for that again.
 */
const ABANDONED_MS = 3_000;

/**
 * A connection that several callers use at once. A caller that gives up only stops waiting, because the requests of the
 * others must not fail. A retired connection gets no new callers, and closes after its last one.
 */
export class SharedConnection {
  readonly #opening: Promise<BrokerConnection>;
  /** Null while it is being opened. */
  #connection: BrokerConnection | null = null;
  #callers = 0;
  #isRetired = false;
  /** Ends the attempt to connect. */
  readonly #closing = new AbortController();
  /** When the callers began that have given up, and whose work has not ended yet. */
  readonly #abandoned = new Set<{ readonly startedMs: number }>();
  /** Ends an attempt to connect that has no callers. */
  #timer: NodeJS.Timeout | undefined;

  constructor(open: (signal: AbortSignal) => Promise<BrokerConnection>) {
    this.#opening = open(this.#closing.signal);
    this.#opening.then(
      (connection) => {
        this.#connection = connection;
        clearTimeout(this.#timer);
        if (this.#closing.signal.aborted) connection.close();
        else this.#closeIfUnused();
      },
      () => this.close(),
    );
  }

  /** Whether new callers may use it. */
  get isUsable(): boolean {
    const isSilent = [...this.#abandoned].some(({ startedMs }) => performance.now() - startedMs >= SILENT_MS);
    return !this.#isRetired && !isSilent && this.#connection?.closed !== true;
  }

  /** Whether no request is pending on it. */
  get isIdle(): boolean {
    return this.#callers === 0 && this.#abandoned.size === 0;
  }

  get isOpen(): boolean {
    return this.#connection?.closed === false;
  }

  /** Whether nothing is left of it. */
  get isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  /** Rejects with the reason of the signal as soon as it is aborted. */
  async use<T>(work: (connection: BrokerConnection) => T | Promise<T>, signal: AbortSignal): Promise<T> {
    const call = { startedMs: performance.now() };
    const result = this.#opening.then((connection) => {
      signal.throwIfAborted();
      return work(connection);
    });
    this.#callers += 1;
    clearTimeout(this.#timer);
    try {
      return await untilAborted(result, signal);
    } finally {
      this.#callers -= 1;
      if (signal.aborted) {
        const ended = (): boolean => this.#abandoned.delete(call);
        this.#abandoned.add(call);
        result.then(ended, ended);
      }
      this.#closeIfUnused();
    }
  }

  retire(): void {
    this.#isRetired = true;
    this.#closeIfUnused();
  }

  /** Fails the requests of all callers. */
  close(): void {
    this.#isRetired = true;
    this.#closing.abort(new ConnectorError('BROKER_UNREACHABLE', 'the connection is no longer needed'));
    this.#connection?.close();
    clearTimeout(this.#timer);
  }

  #closeIfUnused(): void {
    if (this.isClosed || this.#callers > 0) return;
    if (this.#connection === null) {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.close(), ABANDONED_MS);
    } else if (this.#isRetired || this.#connection.closed) this.close();
  }
}
