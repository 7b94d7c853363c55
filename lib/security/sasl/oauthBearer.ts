import { wrongArguments } from '../../common/wrongArguments';
import { BearerTokens } from './BearerTokens';
import type { OAuthToken } from './OAuthToken';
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
