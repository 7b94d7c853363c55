import { errorText, isHangUp } from '../common/errorText';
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

/** The result of the last attempt at each server, since the last connection. */
export class ServerFailures {
  /** By `host:port`, in the order of the attempts. */
  readonly #last = new Map<string, ServerFailure & { readonly repeats: number }>();
  readonly #servers: readonly string[];
  readonly #logger: Logger;

  constructor(servers: readonly ZooKeeperServer[], logger: Logger) {
    this.#servers = servers.map(serverText);
    this.#logger = logger;
  }

  /** For the end of a sentence, such as ` (h1:2181: no response within 1500 ms)`. Empty if no attempt has failed. */
  get reasons(): string {
    const all = Array.from(this.#last, ([server, { why }]) => `${server}: ${why}`);
    return all.length === 0 ? '' : ` (${all.join('; ')})`;
  }

  get isRefusedByAny(): boolean {
    return this.#servers.some((server) => this.#refuses(server));
  }

  get isRefusedByAll(): boolean {
    return this.#servers.every((server) => this.#refuses(server));
  }

  add(address: ZooKeeperServer, failure: ServerFailure): void {
    const server = serverText(address);
    const previous = this.#last.get(server);
    const isReported = this.#refuses(server);
    // Move it to the end, to keep the order of the attempts.
    this.#last.delete(server);
    this.#last.set(server, { ...failure, repeats: previous?.why === failure.why ? previous.repeats + 1 : 1 });
    if (!isReported && this.#refuses(server))
      this.#logger.warn('authentication with a ZooKeeper server failed', { server, reason: failure.why });
  }

  clear(): void {
    this.#last.clear();
  }

  #refuses(server: string): boolean {
    const last = this.#last.get(server);
    return last?.refusal === 'certain' || (last?.refusal === 'possible' && last.repeats >= REFUSAL_THRESHOLD);
  }
}
