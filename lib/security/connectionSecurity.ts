import { checkServerIdentity, type ConnectionOptions } from 'node:tls';

import type { SaslLogin } from './sasl/SaslExchange';
import { matchesPrivateWildcard, serverName } from './serverNames';
import type { TlsContexts } from './TlsContexts';

/** The security protocol of a listener. The values are those of `security.protocol` in the Java clients. */
export type SecurityProtocol = 'PLAINTEXT' | 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL';

/** The SASL mechanisms that use a password. The values are those of `sasl.mechanism` in the Java clients. */
export type SaslMechanism = 'PLAIN' | 'SCRAM-SHA-256' | 'SCRAM-SHA-512';

/** The TLS and SASL settings for connections to brokers. */
export interface BrokerSecurity {
  readonly protocol: SecurityProtocol;
  /** The TLS settings. They are present if the protocol is SSL or SASL_SSL. */
  readonly tls?: TlsSettings;
  /** The SASL settings. They are present if the protocol is SASL_PLAINTEXT or SASL_SSL. */
  readonly sasl?: SaslSettings;
}

export interface TlsSettings {
  readonly contexts: TlsContexts;
  /** True if the server's certificate must match its host name (`ssl.endpoint.identification.algorithm`). */
  readonly checkHostName: boolean;
  /**
   * True if a trust store is configured. If false, the public certificate authorities that come with Node are trusted.
   */
  readonly hasTrustStore: boolean;
}

export type SaslSettings = PasswordSettings | DescribedLogin;

/** A SASL login with two descriptions that are used in error messages. */
export interface DescribedLogin extends SaslLogin {
  /** Describes the identity that logs in, such as `user "billing"`. */
  readonly who: string;
  /** Names the settings that the user should check if the login fails. */
  readonly source: string;
}

export interface PasswordSettings {
  readonly mechanism: SaslMechanism;
  readonly username: string;
  readonly password: string;
  /**
   * The name of the setting that the user name and password come from, for error messages. Default: `sasl.jaas.config`.
   */
  readonly setting?: string;
}

export const PLAINTEXT: BrokerSecurity = { protocol: 'PLAINTEXT' };

/** Returns the `tls.connect` options for a server. The caller must pass the resulting socket to `contexts.watch`. */
export function tlsOptions(
  host: string,
  { contexts, checkHostName, hasTrustStore }: TlsSettings,
): ConnectionOptions {
  return {
    secureContext: contexts.current(),
    rejectUnauthorized: true,
    host,
    servername: serverName(host),
    // Verify the certificate against `host`, not against the name that Node passes in. If no server name (SNI) is sent,
    // Node passes the IP address instead of the host name.
    checkServerIdentity: (_name, certificate) =>
      !checkHostName || (hasTrustStore && matchesPrivateWildcard(host, certificate))
        ? undefined
        : checkServerIdentity(host, certificate),
  };
}
