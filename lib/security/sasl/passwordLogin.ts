import type { DescribedLogin, PasswordSettings } from '../connectionSecurity';
import { PlainExchange } from './PlainExchange';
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
