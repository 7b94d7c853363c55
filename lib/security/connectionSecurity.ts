import { isIP } from 'node:net';
import type { ConnectionOptions, SecureContext } from 'node:tls';

import type { SaslLogin } from './sasl/SaslExchange';

/** The security protocol of a listener, as in the Java clients' `security.protocol`. */
export type SecurityProtocol = 'PLAINTEXT' | 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL';

/** The SASL mechanisms with a password, as in the Java clients' `sasl.mechanism`. */
export type SaslMechanism = 'PLAIN' | 'SCRAM-SHA-256' | 'SCRAM-SHA-512';

/** How to connect to brokers. */
export interface BrokerSecurity {
  readonly protocol: SecurityProtocol;
  /** Set if the protocol is SSL or SASL_SSL. */
  readonly tls?: TlsSettings;
  /** Set if the protocol is SASL_PLAINTEXT or SASL_SSL. */
  readonly sasl?: SaslSettings;
}

export interface TlsSettings {
  /** Trusted certificates, client certificate, TLS versions and ciphers; created once for all connections. */
  readonly context: SecureContext;
  /** Whether the certificate must match the host name (`ssl.endpoint.identification.algorithm`). */
  readonly checkHostName: boolean;
}

export type SaslSettings = PasswordSettings | DescribedLogin;

/** A login, with the words for its errors. */
export interface DescribedLogin extends SaslLogin {
  /** Who logs in, such as `user "billing"`. */
  readonly who: string;
  /** What to check if the login fails. */
  readonly source: string;
}

export interface PasswordSettings {
  readonly mechanism: SaslMechanism;
  readonly username: string;
  readonly password: string;
  /** Where they come from. Default: `sasl.jaas.config`. */
  readonly setting?: string;
}

export const PLAINTEXT: BrokerSecurity = { protocol: 'PLAINTEXT' };

/** The options of `tls.connect` for a server. */
export function tlsOptions(host: string, { context, checkHostName }: TlsSettings): ConnectionOptions {
  return {
    secureContext: context,
    rejectUnauthorized: true,
    // The certificate is checked against `host`. SNI does not allow addresses.
    host,
    ...(isIP(host) === 0 && { servername: host }),
    ...(!checkHostName && { checkServerIdentity: () => undefined }),
  };
}
