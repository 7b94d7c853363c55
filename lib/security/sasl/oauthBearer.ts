import { wrongArguments } from '../../common/wrongArguments';
import { type OAuthToken, checkedToken } from './OAuthToken';
import { SaslError, type SaslExchange, type SaslLogin } from './SaslExchange';

/**
 * Returns a SASL OAUTHBEARER login for the `sasl` option. The token is cached and shared by all connections until 80%
 * of its lifetime has passed. The next login after that calls `getToken` again. A token with an unknown expiry time is
 * not cached.
 *
 * ```ts
 * new ZookeeperConsumerConnector(config, { sasl: oauthBearer(() => readFile('/run/secrets/kafka-token', 'utf8')) });
 * ```
 *
 * @param getToken - returns a new token. If it throws or takes more than a second, the previous token is used, provided
 * that it has not expired.
 */
export function oauthBearer(getToken: () => Promise<string | OAuthToken> | string | OAuthToken): SaslLogin {
  if (typeof getToken !== 'function')
    throw wrongArguments(['oauthBearer needs a function that returns a token']);
  const tokens = new BearerTokens(getToken);
  return { mechanism: 'OAUTHBEARER', exchange: ({ signal }) => new BearerExchange(tokens, signal) };
}

const SEPARATOR = '\u0001';

type State = { readonly is: 'new' | 'refused' } | { readonly is: 'sent'; readonly token: OAuthToken };

/** SASL OAUTHBEARER (RFC 7628). */
class BearerExchange implements SaslExchange {
  readonly #tokens: BearerTokens;
  readonly #signal: AbortSignal;
  #state: State = { is: 'new' };

  constructor(tokens: BearerTokens, signal: AbortSignal) {
    this.#tokens = tokens;
    this.#signal = signal;
  }

  async next(challenge: Buffer | null): Promise<Buffer | null> {
    switch (this.#state.is) {
      case 'new': {
        const token = await this.#tokens.get(this.#signal);
        this.#state = { is: 'sent', token };
        return firstMessage(token);
      }
      case 'sent':
        if (challenge?.length === 0) return null;
        this.#tokens.forget(this.#state.token);
        this.#state = { is: 'refused' };
        // A non-empty challenge means that the token was rejected. The client must acknowledge it, after which the
        // broker sends its error code.
        return Buffer.from(SEPARATOR);
      case 'refused':
        throw new SaslError('it did not accept the token');
    }
  }
}

function firstMessage({ token, extensions = {} }: OAuthToken): Buffer {
  const pairs = Object.entries(extensions).map(([name, value]) => `${name}=${value}`);
  return Buffer.from(['n,,', `auth=Bearer ${token}`, ...pairs, SEPARATOR].join(SEPARATOR));
}

/**
 * An OAuth token is renewed after this fraction of its lifetime. Connections re-authenticate slightly later, at 85% of
 * their login's lifetime, so that they get the renewed token.
 */
const RENEW_AT_FRACTION = 0.8;

/** How long a login waits for a new token before it falls back to the old token, if that is still valid. */
const MAX_RENEWAL_WAIT_MS = 1000;

/**
 * Caches the application's OAuth token for all connections. The token is renewed on demand during a login, not by a
 * timer, because it is needed only for logins.
 */
class BearerTokens {
  readonly #getToken: () => unknown;
  #cached: { readonly token: OAuthToken; readonly renewAt: number; readonly expiresAt: number } | null = null;
  /**
   * The pending call of the application's token function, which concurrent logins share. Null if no call is pending, or
   * once a login has stopped waiting for the call.
   */
  #renewal: Promise<OAuthToken> | null = null;

  constructor(getToken: () => unknown) {
    this.#getToken = getToken;
  }

  /**
   * Returns the cached token. If the token is due for renewal, it calls the application's token function first.
   * Concurrent logins share one call of that function.
   *
   * @param signal - aborted if the login is abandoned. The pending call of the token function may be hanging in that
   * case, so later logins do not wait for it, and call the function again.
   */
  async get(signal: AbortSignal): Promise<OAuthToken> {
    if (this.#cached !== null && Date.now() < this.#cached.renewAt) return this.#cached.token;
    const renewal = (this.#renewal ??= this.#renew());
    const stopSharing = (): void => {
      if (this.#renewal === renewal) this.#renewal = null;
    };
    signal.addEventListener('abort', stopSharing);
    try {
      return await this.#renewedOrCached(renewal);
    } finally {
      signal.removeEventListener('abort', stopSharing);
      stopSharing();
    }
  }

  /** Removes a token from the cache after a broker has rejected it. */
  forget(token: OAuthToken): void {
    if (this.#cached?.token === token) this.#cached = null;
  }

  /**
   * Waits for the new token. If the renewal is slow and the cached token is still valid, returns the cached token
   * instead. In that case, the renewal continues in the background, and its result is cached for the next login.
   */
  #renewedOrCached(renewal: Promise<OAuthToken>): Promise<OAuthToken> {
    const timeLeft = (this.#cached?.expiresAt ?? 0) - Date.now();
    if (timeLeft <= 0) return renewal;
    let timer: NodeJS.Timeout | undefined;
    const cached = new Promise<OAuthToken>((resolve) => {
      timer = setTimeout(
        () => {
          const token = this.#validToken();
          if (token) resolve(token);
        },
        Math.min(MAX_RENEWAL_WAIT_MS, timeLeft / 2),
      ).unref();
    });
    return Promise.race([renewal, cached]).finally(() => {
      clearTimeout(timer);
    });
  }

  #validToken(): OAuthToken | undefined {
    return this.#cached !== null && Date.now() < this.#cached.expiresAt ? this.#cached.token : undefined;
  }

  async #renew(): Promise<OAuthToken> {
    try {
      const token = checkedToken(await this.#getToken());
      const now = Date.now();
      const { expiresAt = now } = token;
      this.#cached = { token, expiresAt, renewAt: now + (expiresAt - now) * RENEW_AT_FRACTION };
      return token;
    } catch (error) {
      const token = this.#validToken();
      if (token) return token;
      throw error;
    }
  }
}
