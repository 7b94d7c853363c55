import { ConnectorError } from '../common/errors';
import { untilAborted } from '../common/withinTime';
import type { BrokerConnection } from '../kafka/connection/BrokerConnection';

/** If a caller has given up, and its response is still missing after this time, later ones use a new connection. */
const SILENT_MS = 1_000;
/**
 * How long a retired attempt to connect continues without callers. Brokers of 0.9 may be recognised only after 2 s of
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
  readonly #timers = new Set<NodeJS.Timeout>();

  constructor(open: (signal: AbortSignal) => Promise<BrokerConnection>) {
    this.#opening = open(this.#closing.signal);
    this.#opening.then(
      (connection) => {
        this.#connection = connection;
        if (this.#closing.signal.aborted) connection.close();
        else this.#closeIfUnused();
      },
      () => this.close(),
    );
  }

  /** Whether new callers may use it. */
  get isUsable(): boolean {
    return !this.#isRetired && this.#connection?.closed !== true;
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
    const startedMs = performance.now();
    const result = this.#opening.then((connection) => {
      signal.throwIfAborted();
      return work(connection);
    });
    this.#callers += 1;
    try {
      return await untilAborted(result, signal);
    } finally {
      this.#callers -= 1;
      if (signal.aborted) this.#retireUnless(result, startedMs + SILENT_MS - performance.now());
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
    for (const timer of this.#timers) clearTimeout(timer);
  }

  #retireUnless(result: Promise<unknown>, withinMs: number): void {
    if (withinMs <= 0) return this.retire();
    const cancel = this.#after(withinMs, () => this.retire());
    result.then(cancel, cancel);
  }

  #closeIfUnused(): void {
    if (this.isUsable || this.#callers > 0) return;
    if (this.#connection === null) this.#after(ABANDONED_MS, () => this.close());
    else this.close();
  }

  /** Returns the function that cancels it. */
  #after(ms: number, task: () => void): () => void {
    if (this.isClosed) return () => undefined;
    const timer = setTimeout(task, ms);
    this.#timers.add(timer);
    return () => {
      clearTimeout(timer);
      this.#timers.delete(timer);
    };
  }
}
