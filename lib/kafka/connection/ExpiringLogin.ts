import { performance } from 'node:perf_hooks';

import { ConnectorError } from '../../common/errors';
import { errorText } from '../../common/errorText';
import type { KafkaRequest } from '../protocol/wire';
import type { BrokerRequests, RequestOptions } from './BrokerRequests';
import { logIn, type LoginPlan, type LoginValidity } from './logIn';

/** The fraction of its lifetime after which a login is renewed. */
const RENEW_AT_FRACTION = 0.85;
/** Brokers refuse to renew a login twice within a second. */
const MIN_INTERVAL_MS = 1000;

/**
 * Sends requests on a connection whose login expires, and logs in again before the first one that would be late (KIP-368).
 * An idle connection needs no timer, because brokers accept the new login even after the old one has expired.
 *
 * Requests are sent one at a time. Nothing may come between those of a login, and a broker checks the expiry when it reads
 * a request, which it does only after it has responded to the one before.
 */
export class ExpiringLogin {
  readonly #requests: BrokerRequests;
  readonly #plan: LoginPlan;
  #renewAtMs: number;
  /** Resolves when all requests so far have ended. */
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
   * A refusal counts as a lost connection, because a new one may succeed: brokers do not let a connection change its user,
   * which happens with temporary AWS credentials.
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
