import { errorText, isHangUp } from '../common/errorText';
import { groupBy } from '../common/groupBy';
import { atAddress, type Server } from '../common/HostAddresses';
import type { Logger } from '../common/logger';
import { tlsAdvice } from '../security/tlsAdvice';
import { serverText, type ZooKeeperServer } from './connectString';

/** Why a connection attempt has failed. */
export interface ServerFailure {
  readonly why: string;
  /**
   * Set if the client or the server has rejected the other's certificate or login, so that retrying will not help.
   * `possible` means that a network problem could also explain the failure.
   */
  readonly refusal?: 'certain' | 'possible';
  /** Set if the server has not responded within this timeout. */
  readonly timeoutMs?: number | undefined;
}

/** The step that a connection attempt is waiting for. */
export type AttemptStep = 'TLS handshake' | 'plain response' | 'encrypted response' | 'login';

export const CHECK_LOGIN = 'check the login for ZooKeeper in the file of java.security.auth.login.config';

/**
 * The advice for an error message if a ZooKeeper server may have reached its `maxClientCnxns` limit. Such a server
 * closes new connections without reading from them.
 */
const CONNECTION_LIMIT = 'if this host has many connections to it, raise its maxClientCnxns (60 by default)';

/**
 * The failure to report if a server closes the connection, for each step of an attempt. ZooKeeper often gives no
 * reason, so the step is the only clue to the cause.
 */
export const HANG_UPS: Readonly<Record<AttemptStep, ServerFailure>> = {
  'TLS handshake': {
    why: `it closed the connection during the TLS handshake; ${CONNECTION_LIMIT}; with zookeeper.ssl.client.enable=true, the port must be its secureClientPort`,
  },
  'plain response': {
    why: `it closed the connection without a response; ${CONNECTION_LIMIT}; if this port requires TLS, set zookeeper.ssl.client.enable=true`,
  },
  'encrypted response': {
    why: 'it closed the connection without a response; if it requires a client certificate, check zookeeper.ssl.keystore.location',
  },
  login: {
    why: `it closed the connection during the login, which is how older servers reject one; ${CHECK_LOGIN}`,
    refusal: 'possible',
  },
};

/**
 * Some connection failures can mean either rejected credentials or a network problem (`refusal: 'possible'`). After
 * this many identical failures in a row, the network is no longer a likely cause, and they count as an authentication
 * failure.
 */
const REFUSAL_THRESHOLD = 3;

export function socketFailure(error: unknown, step: AttemptStep): ServerFailure {
  if (isHangUp(error)) return HANG_UPS[step];
  const advice = tlsAdvice(error, 'zookeeper');
  if (advice === undefined) return { why: errorText(error) };
  return { why: `${errorText(error)}: ${advice}`, refusal: 'certain' };
}

interface LastFailure extends ServerFailure {
  /** The server's `host:port`. */
  readonly server: string;
  readonly repeats: number;
}

/** Records the most recent failure at each address of each ZooKeeper server, since the last successful connection. */
export class ServerFailures {
  /** The most recent failure at each address, in the order of the attempts. The key is the result of `placeOf`. */
  readonly #last = new Map<string, LastFailure>();
  /** Maps each server's `host:port` to the keys in `#last` of all its IP addresses. */
  readonly #places: Map<string, readonly string[]>;
  readonly #logger: Logger;

  constructor(servers: readonly ZooKeeperServer[], logger: Logger) {
    this.#places = new Map(servers.map((server) => [serverText(server), [placeOf(server)]]));
    this.#logger = logger;
  }

  /**
   * The failures as text to append to an error message, such as ` (h1:2181 at 10.0.0.1: no response within 1500 ms)`.
   * Empty if no attempt has failed.
   */
  get reasons(): string {
    // List each reason only once, because reasons are long, and in an ensemble without a quorum all addresses fail for
    // the same reason.
    const byReason = groupBy(this.#last, ([, { why }]) => why);
    const all = Array.from(
      byReason,
      ([why, failures]) => `${failures.map(([place]) => place).join(', ')}: ${why}`,
    );
    return all.length === 0 ? '' : ` (${all.join('; ')})`;
  }

  /** True if the last attempt at some address has timed out after waiting at least `ms` for a response. */
  hasWaited(ms: number): boolean {
    return [...this.#last.values()].some(({ timeoutMs }) => timeoutMs !== undefined && timeoutMs >= ms);
  }

  get isRefusedByAny(): boolean {
    return [...this.#last.values()].some(isRefusal);
  }

  /**
   * True if every server has refused authentication. A server with several IP addresses counts as having refused if two
   * conditions hold: the attempts at all of its addresses have failed, and at least one failed because of
   * authentication.
   */
  get isRefusedByAll(): boolean {
    return [...this.#places.values()].every((places) => {
      const failures = places.map((place) => this.#last.get(place));
      return failures.some(isRefusal) && !failures.includes(undefined);
    });
  }

  /**
   * Records the addresses that a DNS lookup returned for a server. Forgets earlier lookup failures of that server, and
   * failures at addresses that it no longer has.
   */
  setAddresses(name: Server, addresses: readonly Server[]): void {
    const places = addresses.map(placeOf);
    this.#places.set(serverText(name), places);
    for (const [place, { server }] of this.#last)
      if (server === serverText(name) && !places.includes(place)) this.#last.delete(place);
  }

  add(address: Server, failure: ServerFailure): void {
    const [server, place] = [serverText(address), placeOf(address)];
    const previous = this.#last.get(place);
    const last = { ...failure, server, repeats: previous?.why === failure.why ? previous.repeats + 1 : 1 };
    // Delete the entry first so that it moves to the end of the map, which is ordered by the time of the attempts.
    this.#last.delete(place);
    this.#last.set(place, last);
    if (!isRefusal(previous) && isRefusal(last))
      this.#logger.warn('authentication with a ZooKeeper server failed', {
        server: place,
        reason: failure.why,
      });
  }

  /**
   * Records "no response yet" as the failure of `address`. Called when opening a session fails while the connection
   * attempt at that address is still pending. An earlier failure of the address is not overwritten, because it says
   * more about the cause.
   */
  addUnfinished(address: Server): void {
    if (!this.#last.has(placeOf(address))) this.add(address, { why: 'no response yet' });
  }

  clear(): void {
    this.#last.clear();
  }
}

function placeOf(server: Server): string {
  return serverText(server) + atAddress(server);
}

function isRefusal(last: LastFailure | undefined): boolean {
  return last?.refusal === 'certain' || (last?.refusal === 'possible' && last.repeats >= REFUSAL_THRESHOLD);
}
