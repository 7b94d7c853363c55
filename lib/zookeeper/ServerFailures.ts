import { errorText, isHangUp } from '../common/errorText';
import { atAddress, type Server } from '../common/HostAddresses';
import type { Logger } from '../common/logger';
import { tlsAdvice } from '../security/tlsAdvice';
import { serverText, type ZooKeeperServer } from './connectString';

/** Why a connection attempt has failed. */
export interface ServerFailure {
  readonly why: string;
  /** Set if one side does not accept the other's certificate or login, so that waiting will not help. */
  readonly refusal?: 'certain' | 'possible';
}

/** What an attempt is waiting for. */
export type AttemptStep = 'TLS handshake' | 'plain response' | 'encrypted response' | 'login';

export const CHECK_LOGIN = 'check the login for ZooKeeper in the file of java.security.auth.login.config';

/** A server at this limit closes each further connection before it reads anything. */
const CONNECTION_LIMIT = 'if this host has many connections to it, raise its maxClientCnxns (60 by default)';

/** ZooKeeper often closes a connection without saying why. The step at which it does so is the only clue. */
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

/** After this many possible refusals in a row, the network is no longer a likely cause. */
const REFUSAL_THRESHOLD = 3;

export function socketFailure(error: unknown, step: AttemptStep): ServerFailure {
  if (isHangUp(error)) return HANG_UPS[step];
  const advice = tlsAdvice(error, 'zookeeper');
  if (advice === undefined) return { why: errorText(error) };
  return { why: `${errorText(error)}: ${advice}`, refusal: 'certain' };
}

interface LastFailure extends ServerFailure {
  /** `host:port` */
  readonly server: string;
  readonly repeats: number;
}

/** The result of the last attempt at each address of each server, since the last connection. */
export class ServerFailures {
  /** By `placeOf`, in the order of the attempts. */
  readonly #last = new Map<string, LastFailure>();
  /** By `host:port`: the `placeOf` each of its addresses. */
  readonly #places: Map<string, readonly string[]>;
  readonly #logger: Logger;

  constructor(servers: readonly ZooKeeperServer[], logger: Logger) {
    this.#places = new Map(servers.map((server) => [serverText(server), [placeOf(server)]]));
    this.#logger = logger;
  }

  /** For the end of a sentence, such as ` (h1:2181 at 10.0.0.1: no response within 1500 ms)`. Empty if no attempt has failed. */
  get reasons(): string {
    // A reason with its advice is long, and an ensemble without a quorum gives the same at every address.
    const placesOf = new Map<string, readonly string[]>();
    for (const [place, { why }] of this.#last) placesOf.set(why, [...(placesOf.get(why) ?? []), place]);
    const all = Array.from(placesOf, ([why, places]) => `${places.join(', ')}: ${why}`);
    return all.length === 0 ? '' : ` (${all.join('; ')})`;
  }

  get isRefusedByAny(): boolean {
    return [...this.#last.values()].some(isRefusal);
  }

  /** A server refuses if one of its addresses does, and the others have failed, too. */
  get isRefusedByAll(): boolean {
    return [...this.#places.values()].every((places) => {
      const failures = places.map((place) => this.#last.get(place));
      return failures.some(isRefusal) && !failures.includes(undefined);
    });
  }

  /** Takes the result of a look-up. Forgets the failures of earlier look-ups, and of addresses that the server no longer has. */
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
    // Move it to the end, to keep the order of the attempts.
    this.#last.delete(place);
    this.#last.set(place, last);
    if (!isRefusal(previous) && isRefusal(last))
      this.#logger.warn('authentication with a ZooKeeper server failed', {
        server: place,
        reason: failure.why,
      });
  }

  /** The caller gives up during an attempt at this address. An earlier failure there says more, and is kept. */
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
