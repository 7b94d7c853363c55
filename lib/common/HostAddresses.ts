import { isIP } from 'node:net';

import { Deadline } from './Deadline';
import type { MonotonicMs } from './delay';
import { errorCode, errorText } from './errorText';
import { silentLogger, type Logger } from './logger';
import { NameLookUps } from './NameLookUps';
import { untilAborted } from './signals';

/** How long to wait for a DNS lookup before falling back to the cached addresses of the host. */
const BRIEF_WAIT_MS = 200;
/**
 * How long a host's cached IP addresses stay usable while its DNS lookups fail or hang. The period starts at the first
 * unsuccessful lookup, not at the last successful one. A client with stable connections may make no lookup for days, so
 * the last successful lookup may be very old.
 */
const EXPIRY_MS = 10 * 60_000;
/** Doubts about a server count as one series if they are less than this far apart. */
const DOUBT_MS = 30_000;

export interface Server {
  /** The configured or advertised host name, which TLS and Kerberos verify. It may also be an IP address. */
  readonly host: string;
  readonly port: number;
  /** One of the IP addresses that `host` resolves to. Undefined if no DNS lookup was made. */
  readonly address?: string | undefined;
}

/** A suspicion that a server's name has led to another server. */
export interface Doubt {
  /** The number of doubts in this series, and when the series ends unless another follows. */
  readonly count: number;
  readonly untilMs: MonotonicMs;
}

interface LookUp {
  readonly startedMs: MonotonicMs;
  readonly answer: Promise<readonly string[]>;
}

interface Known {
  readonly addresses: readonly string[];
  /** For each port, the addresses that have failed and not responded since, with the most recent failure last. */
  readonly failed: Map<number, readonly string[]>;
  expiresMs: MonotonicMs;
  hasWarned: boolean;
}

/** Returns ` at <IP address>` to append to `host:port` in a message, or an empty string if the address is unknown. */
export function atAddress({ address }: Pick<Server, 'address'>): string {
  return address === undefined ? '' : ` at ${address}`;
}

/**
 * Resolves and caches the host names of one client, and remembers which of their IP addresses have failed. The result
 * of a DNS lookup is cached even if no caller is waiting for it any more.
 */
export class HostAddresses {
  readonly #logger: Logger;
  /** The DNS lookups in progress for this client, by host name. */
  readonly #running = new Map<string, LookUp>();
  /** The result of the most recent successful DNS lookup for each host name. */
  readonly #known = new Map<string, Known>();
  /** The most recent doubt about each server, by `host:port`. */
  readonly #doubts = new Map<string, Doubt>();

  constructor(logger: Logger = silentLogger) {
    this.#logger = logger;
  }

  /**
   * Resolves the server's host name, and returns one `Server` for each IP address, in the order in which to try them.
   *
   * If the DNS lookup is slow or fails, the method falls back to the host's cached addresses. If no addresses are
   * cached, it waits for the lookup, and rejects if that fails. A lookup that says that the name does not exist
   * (ENOTFOUND) discards the cached addresses.
   */
  async of(server: Server, signal: AbortSignal): Promise<Server[]> {
    const { host } = server;
    if (isIP(host) !== 0) return [server];
    signal.throwIfAborted();
    const { startedMs, answer } = this.#running.get(host) ?? this.#lookUp(host);
    if (this.#lastKnown(host)) {
      const briefly = new Deadline(startedMs + BRIEF_WAIT_MS - performance.now(), signal);
      await briefly.run(() => answer).catch(() => signal.throwIfAborted());
    }
    return this.#inOrder(server, this.#lastKnown(host) ?? (await untilAborted(answer, signal)));
  }

  /**
   * Waits for the DNS lookup that is in progress for this host, and returns one `Server` for each address found.
   * Returns an empty list if no lookup is in progress, or if it fails.
   */
  async awaitPendingLookUp(server: Server): Promise<Server[]> {
    const addresses = await this.#running.get(server.host)?.answer.catch(() => []);
    return this.#inOrder(server, addresses ?? []);
  }

  /**
   * Records that an address did not respond or lost its connection, so that the host's other addresses are tried first.
   */
  failed(server: Server): void {
    this.#record(server, true);
  }

  responded(server: Server): void {
    this.#record(server, false);
  }

  /** Records that the wrong server seems to respond at this address. The host's other addresses are then tried first. */
  doubt(server: Server): void {
    const name = `${server.host}:${server.port}`;
    const nowMs = performance.now();
    const last = this.#doubts.get(name);
    const count = last !== undefined && nowMs < last.untilMs ? last.count + 1 : 1;
    this.#doubts.set(name, { count, untilMs: nowMs + DOUBT_MS });
    this.failed(server);
    if (count > 1) return;
    this.#logger.info(
      `${name}${atAddress(server)} keeps responding that it is not the leader or ` +
        'coordinator: reconnecting, in case another server has taken that address',
    );
  }

  lastDoubt({ host, port }: Server): Doubt | undefined {
    return this.#doubts.get(`${host}:${port}`);
  }

  #record({ host, port, address }: Server, hasFailed: boolean): void {
    const known = this.#known.get(host);
    if (known === undefined || address === undefined) return;
    const others = known.failed.get(port)?.filter((one) => one !== address && known.addresses.includes(one));
    known.failed.set(port, [...(others ?? []), ...(hasFailed ? [address] : [])]);
  }

  /**
   * Sorts the addresses so that failed addresses come last. The rest keep the order from DNS, which may be meant to
   * balance the load.
   */
  #inOrder({ host, port }: Server, addresses: readonly string[]): Server[] {
    const failed = this.#known.get(host)?.failed.get(port) ?? [];
    return [...addresses]
      .sort((a, b) => failed.indexOf(a) - failed.indexOf(b))
      .map((address) => ({ host, port, address }));
  }

  #lastKnown(host: string): readonly string[] | undefined {
    const known = this.#known.get(host);
    return known && performance.now() < known.expiresMs ? known.addresses : undefined;
  }

  #lookUp(host: string): LookUp {
    const startedMs = performance.now();
    const known = this.#known.get(host);
    if (known) known.expiresMs = Math.min(known.expiresMs, startedMs + EXPIRY_MS);
    const lookUp = { startedMs, answer: NameLookUps.shared.addressesOf(host) };
    this.#running.set(host, lookUp);
    // These handlers are attached first, so they update the cache before any caller sees the result.
    lookUp.answer.then(
      (addresses) => {
        this.#running.delete(host);
        const failed = known?.failed ?? new Map<number, readonly string[]>();
        this.#known.set(host, { addresses, failed, expiresMs: Infinity, hasWarned: false });
      },
      (error: unknown) => {
        this.#running.delete(host);
        if (errorCode(error) === 'ENOTFOUND' || !this.#lastKnown(host)) this.#known.delete(host);
        else if (known && !known.hasWarned) {
          known.hasWarned = true;
          const fields = { host, addresses: known.addresses, reason: errorText(error) };
          this.#logger.warn('cannot look up a host name: using its last known addresses', fields);
        }
      },
    );
    return lookUp;
  }
}
