import type { DescribedLogin, PasswordSettings } from '../connectionSecurity';
import type { SaslExchange } from './SaslExchange';
import { ScramExchange } from './ScramExchange';

export function passwordLogin({
  mechanism,
  username,
  password,
  setting = 'sasl.jaas.config',
}: PasswordSettings): DescribedLogin {
  return {
    mechanism,
    who: `user ${JSON.stringify(username)}`,
    source: `the user name and password in ${setting}, and sasl.mechanism`,
    exchange: () =>
      mechanism === 'PLAIN'
        ? new PlainExchange(username, password)
        : new ScramExchange(mechanism === 'SCRAM-SHA-256' ? 'sha256' : 'sha512', username, password),
  };
}

/** SASL PLAIN (RFC 4616): user name and password in one token. */
export class PlainExchange implements SaslExchange {
  /** The token to send: an empty authorization identity, the user name and the password, separated by zero bytes. */
  readonly #token: Buffer;

  constructor(username: string, password: string) {
    this.#token = Buffer.from(`\0${username}\0${password}`, 'utf8');
  }

  next(challenge: Buffer | null): Promise<Buffer | null> {
    return Promise.resolve(challenge === null ? this.#token : null);
  }
}
