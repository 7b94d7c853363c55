import { wrongArguments } from '../../common/wrongArguments';
import { type OAuthToken, checkedToken } from './OAuthToken';
import { SaslError, type SaslExchange, type SaslLogin } from './SaslExchange';

/**
 * A login with OAUTHBEARER, for the option `sasl`. All connections share a token until 80% of its time has passed; the
 * next login then gets a new one. A token whose expiry is not known is not kept.
 *
 * ```ts
 * new ZookeeperConsumerConnector(config, { sasl: oauthBearer(() => readFile('/run/secrets/kafka-token', 'utf8')) });
 * ```
 *
 * @param getToken - if it throws or takes more than a second while the last token is still valid, that one is used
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
        // The broker sends its error code once the client has acknowledged the refusal.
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

/** Less than the fraction after which connections renew their logins, so that they get a new token then. */
const RENEW_AT_FRACTION = 0.8;

/** How long a login waits for a new token while the old one is valid. */
const MAX_RENEWAL_WAIT_MS = 1000;

/** Keeps an application's token for all connections. Only a login needs a valid token, so only a login renews it. */
class BearerTokens {
  readonly #getToken: () => unknown;
  #cached: { readonly token: OAuthToken; readonly renewAt: number; readonly expiresAt: number } | null = null;
  /** The call that parallel logins share. */
  #renewal: Promise<OAuthToken> | null = null;

  constructor(getToken: () => unknown) {
    this.#getToken = getToken;
  }

  /** @param signal - aborted if the login is abandoned. The call may hang, so later logins then make their own. */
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

  /** For a token that a broker has refused. */
  forget(token: OAuthToken): void {
    if (this.#cached?.token === token) this.#cached = null;
  }

  /** A token that arrives too late for this login is kept for the next. */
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
