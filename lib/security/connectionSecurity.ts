import { checkServerIdentity, type ConnectionOptions } from 'node:tls';

import type { SaslLogin } from './sasl/SaslExchange';
import { matchesPrivateWildcard, serverName } from './serverNames';
import type { TlsContexts } from './TlsContexts';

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
  readonly contexts: TlsContexts;
  /** Whether the certificate must match the host name (`ssl.endpoint.identification.algorithm`). */
  readonly checkHostName: boolean;
  /** False if the public authorities that come with Node are trusted. */
  readonly hasTrustStore: boolean;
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

/** The options of `tls.connect` for a server. Pass the socket to `contexts.watch`. */
export function tlsOptions(
  host: string,
  { contexts, checkHostName, hasTrustStore }: TlsSettings,
): ConnectionOptions {
  return {
    secureContext: contexts.current(),
    rejectUnauthorized: true,
    host,
    servername: serverName(host),
    // Without a server name, Node would check the address that the socket connects to.
    checkServerIdentity: (_name, certificate) =>
      !checkHostName || (hasTrustStore && matchesPrivateWildcard(host, certificate))
        ? undefined
        : checkServerIdentity(host, certificate),
  };
}
