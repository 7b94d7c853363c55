import { performance } from 'node:perf_hooks';

import { ConnectorError } from '../../common/errors';
import { errorText } from '../../common/errorText';
import type { KafkaRequest } from '../protocol/wire';
import type { BrokerRequests, RequestOptions } from './BrokerRequests';
import { logIn, type LoginPlan, type LoginValidity } from './logIn';

/** A SASL login is renewed after this fraction of its lifetime has passed. */
const RENEW_AT_FRACTION = 0.85;
/** The minimum time between two renewals of a login. Brokers refuse a second renewal within one second. */
const MIN_INTERVAL_MS = 1000;

/**
 * Sends requests on a connection whose SASL login expires (KIP-368). If the login is about to expire, this class
 * re-authenticates before it sends the next request. It needs no timer for idle connections, because brokers accept
 * re-authentication even after the login has expired.
 *
 * Requests are sent one at a time, for two reasons. First, no other request may be sent during re-authentication.
 * Second, a pipelined request waits at the broker until the previous request has been answered. The broker checks the
 * login only after that wait, and by then the login may have expired.
 */
export class ExpiringLogin {
  readonly #requests: BrokerRequests;
  readonly #plan: LoginPlan;
  #renewAtMs: number;
  /** The tail of the request queue. It resolves when all earlier requests have succeeded or failed. */
  #idle: Promise<void> = Promise.resolve();

  constructor(requests: BrokerRequests, plan: LoginPlan, validity: LoginValidity) {
    this.#requests = requests;
    this.#plan = plan;
    this.#renewAtMs = renewalTime(validity);
  }

  request<T>(request: KafkaRequest<T>, options: RequestOptions = {}): Promise<T> {
    const { signal } = options;
    return new Promise<T>((resolve, reject) => {
      const onAbort = (): void =>
        reject(this.#unreachable(`${request.api.name} was aborted before it was sent`, signal?.reason));
      if (signal?.aborted) onAbort();
      signal?.addEventListener('abort', onAbort);
      const send = async (): Promise<T> => {
        signal?.removeEventListener('abort', onAbort);
        if (this.#isDue && !signal?.aborted) await this.#renew(signal);
        return this.#requests.request(request, options);
      };
      this.#idle = this.#idle.then(send).then(resolve, reject);
    });
  }

  get #isDue(): boolean {
    return !this.#requests.isClosed && performance.now() >= this.#renewAtMs;
  }

  /**
   * Re-authenticates on the open connection. A failure is reported as the retriable BROKER_UNREACHABLE, because a login
   * on a new connection may succeed. For example, renewed temporary AWS credentials have a different user name. Brokers
   * refuse a change of user on an open connection, but accept the new user on a new connection.
   */
  async #renew(signal: AbortSignal | undefined): Promise<void> {
    try {
      const validity = await logIn(this.#requests, this.#plan, signal);
      this.#renewAtMs = Math.max(renewalTime(validity), performance.now() + MIN_INTERVAL_MS);
    } catch (error) {
      this.#requests.close();
      throw this.#unreachable(
        `the login could not be renewed on this connection: ${errorText(error)}`,
        error,
      );
    }
  }

  #unreachable(why: string, cause: unknown): ConnectorError {
    const broker = this.#requests.address;
    return new ConnectorError('BROKER_UNREACHABLE', `broker ${broker}: ${why}`, { broker, cause });
  }
}

function renewalTime({ fromMs, lifetimeMs }: LoginValidity): number {
  return fromMs + lifetimeMs * RENEW_AT_FRACTION;
}
