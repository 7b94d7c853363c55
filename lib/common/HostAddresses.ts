import { isIP } from 'node:net';

import { Deadline } from './Deadline';
import type { MonotonicMs } from './delay';
import { errorCode, errorText } from './errorText';
import { silentLogger, type Logger } from './logger';
import { NameLookUps } from './NameLookUps';
import { untilAborted } from './signals';

/** A look-up gets this much time before the last known addresses are used. */
const BRIEF_WAIT_MS = 200;
/**
 * How long the last known addresses are used without a new answer. The time counts from the first look-up that did not renew
 * them, because a member with lasting connections has no reason to look anything up for days.
 */
const EXPIRY_MS = 10 * 60_000;

export interface Server {
  /** The configured or advertised name, which TLS and Kerberos check. It may be an IP address. */
  readonly host: string;
  readonly port: number;
  /** One of the IP addresses that a look-up of `host` has returned. */
  readonly address?: string | undefined;
}

interface LookUp {
  readonly startedMs: MonotonicMs;
  readonly answer: Promise<readonly string[]>;
}

interface Known {
  readonly addresses: readonly string[];
  /** By port: the addresses that have failed since their last valid response, the latest last. */
  readonly failed: Map<number, readonly string[]>;
  expiresMs: MonotonicMs;
  hasWarned: boolean;
}

/** The words to put after `host:port` in a message. */
export function atAddress({ address }: Pick<Server, 'address'>): string {
  return address === undefined ? '' : ` at ${address}`;
}

/**
 * Looks up the host names of one client, and remembers which of their addresses have failed. The answer of a look-up is
 * kept even if all its callers have given up.
 */
export class HostAddresses {
  readonly #logger: Logger;
  /** The look-ups that this client has started or joined, by name. */
  readonly #running = new Map<string, LookUp>();
  /** The last answer for each name. */
  readonly #known = new Map<string, Known>();

  constructor(logger: Logger = silentLogger) {
    this.#logger = logger;
  }

  /**
   * The server once for each of its addresses, in the order to try them. Starts or joins a look-up, and uses the last known
   * addresses if that is slow or fails. Without any, it waits for the answer, and rejects with the error of the look-up.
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

  /** Like `of`, but with the answer of the look-up that is still running. Empty if there is none, or if it fails. */
  async lateAnswer(server: Server): Promise<Server[]> {
    const addresses = await this.#running.get(server.host)?.answer.catch(() => []);
    return this.#inOrder(server, addresses ?? []);
  }

  /** An attempt has got no valid response from this address, or its connection was lost. The others now come first. */
  failed(server: Server): void {
    this.#record(server, true);
  }

  responded(server: Server): void {
    this.#record(server, false);
  }

  #record({ host, port, address }: Server, hasFailed: boolean): void {
    const known = this.#known.get(host);
    if (known === undefined || address === undefined) return;
    const others = known.failed.get(port)?.filter((one) => one !== address && known.addresses.includes(one));
    known.failed.set(port, [...(others ?? []), ...(hasFailed ? [address] : [])]);
  }

  /** Those that have not failed keep the resolver's order, which may be meant to spread the clients. */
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
    // These run before the callers continue.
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
