import type { ConnectorConfig } from '../../lib';
import type { SaslMechanism, SecurityProtocol } from '../../lib/security/connectionSecurity';
import { certificates, STORE_PASSWORD } from './cluster/certificates';
import { USER } from './cluster/securedBrokers';

/** A way to connect to a secured broker. */
export interface Access {
  readonly protocol: SecurityProtocol;
  /** Set if the protocol uses SASL. */
  readonly mechanism?: SaslMechanism;
}

const MECHANISMS: readonly SaslMechanism[] = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'];

/**
 * The ways to connect that the specs cover: TLS without SASL, and each SASL mechanism with and without TLS. Use this
 * list only with brokers that support SASL.
 */
export const ALL_ACCESSES: readonly Access[] = [
  { protocol: 'SSL' },
  ...MECHANISMS.map((mechanism) => ({ protocol: 'SASL_PLAINTEXT', mechanism }) as const),
  ...MECHANISMS.map((mechanism) => ({ protocol: 'SASL_SSL', mechanism }) as const),
];

/** Returns the security settings that a member needs for a cluster configured by `securedBrokers`. */
export async function settingsFor(
  { protocol, mechanism }: Access,
  { username, password }: { username: string; password: string } = {
    username: USER.name,
    password: USER.password,
  },
): Promise<Partial<ConnectorConfig>> {
  const login = `required username="${username}" password="${password}";`;
  const module = mechanism === 'PLAIN' ? 'plain.PlainLoginModule' : 'scram.ScramLoginModule';
  return {
    'security.protocol': protocol,
    ...(protocol.endsWith('SSL') && { 'ssl.truststore.location': (await certificates()).authority }),
    ...(mechanism && {
      'sasl.mechanism': mechanism,
      'sasl.jaas.config': `org.apache.kafka.common.security.${module} ${login}`,
    }),
  };
}

/** Returns the settings for a client certificate, which brokers with `ssl.client.auth=required` ask for. */
export async function clientCertificate(): Promise<Partial<ConnectorConfig>> {
  return {
    'ssl.keystore.type': 'PKCS12',
    'ssl.keystore.location': (await certificates()).client,
    'ssl.keystore.password': STORE_PASSWORD,
  };
}
