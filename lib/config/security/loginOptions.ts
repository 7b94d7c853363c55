import type { SaslLogin } from '../../security/sasl/SaslExchange';

/** The constructor options that take part in a login. */
export interface LoginOptions {
  readonly sasl?: SaslLogin | undefined;
}

/**
 * Matches the name of a SASL mechanism. RFC 4422 allows at most 20 characters and no lower case, but Kafka does not
 * enforce that.
 */
const MECHANISM_NAME = /^[\w-]{1,100}$/;

/**
 * Validates the constructor's `sasl` option, and returns the error messages. They never show the option's value. Other
 * Kafka clients take a user name and password in an option called `sasl`, so a user may have passed a password.
 */
export function loginProblems(sasl: unknown): string[] {
  if (sasl === undefined) return [];
  const { mechanism, exchange } = (sasl ?? {}) as Partial<Record<keyof SaslLogin, unknown>>;
  if (typeof mechanism === 'string' && MECHANISM_NAME.test(mechanism) && typeof exchange === 'function')
    return [];
  return [
    'sasl must be oauthBearer(getToken), or an object with a name in mechanism and a function in exchange; ' +
      'a user name and password belong in the settings sasl.username and sasl.password, or in sasl.jaas.config',
  ];
}
