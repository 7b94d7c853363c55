import { createHash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';

import type { SecurityProtocol } from '../../../lib/security/connectionSecurity';
import { buildOnce } from './buildOnce';
import { certificates, STORE_PASSWORD } from './certificates';
import type { BrokerAddress } from './clusterFiles';
import { freePorts } from './freePorts';
import { CACHE } from './kafkaJars';
import type { RealClusterOptions } from './RealCluster';
import { writeScramUser } from './scramUsers';
import type { BrokerProperties } from './TestCluster';

/** The test user, who can log in with PLAIN, SCRAM-SHA-256 and SCRAM-SHA-512. */
export const USER = { name: 'alice', password: 'alice-secret' };

/** The brokers' JAAS configuration. It goes into a file, because brokers before 1.0 support no other way. */
const LOGINS = `KafkaServer {
  org.apache.kafka.common.security.plain.PlainLoginModule required user_${USER.name}="${USER.password}";
  org.apache.kafka.common.security.scram.ScramLoginModule required;
};
`;

export interface SecuredBrokersOptions {
  /**
   * The security protocols that each broker offers, with one listener for each. The first listener uses the broker's
   * main port, and also carries inter-broker traffic.
   */
  readonly protocols: readonly SecurityProtocol[];
  /**
   * Additional broker properties. Unless overridden here, brokers enable PLAIN and SCRAM, and do not ask for a client
   * certificate.
   */
  readonly properties?: BrokerProperties;
}

/** Returns the options of a cluster with secured listeners. TLS needs Kafka 0.9 or later, and SASL needs 0.10.2. */
export async function securedBrokers({
  protocols,
  properties = {},
}: SecuredBrokersOptions): Promise<
  Pick<RealClusterOptions, 'brokerProperties' | 'beforeBrokers' | 'jvmFlags'>
> {
  const tls = await tlsProperties();
  const brokerProperties = async (broker: BrokerAddress): Promise<BrokerProperties> => ({
    ...tls,
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
    listeners: await listenersOf(broker, protocols),
    'security.inter.broker.protocol': protocols[0] ?? 'PLAINTEXT',
    ...properties,
  });
  if (!protocols.some((protocol) => protocol.startsWith('SASL'))) return { brokerProperties };
  return {
    brokerProperties,
    beforeBrokers: (zookeeper) => writeScramUser(zookeeper, USER.name, USER.password),
    jvmFlags: [`-Djava.security.auth.login.config=${await loginsFile()}`],
  };
}

async function listenersOf(
  { host, port }: BrokerAddress,
  protocols: readonly SecurityProtocol[],
): Promise<string> {
  const ports = [port, ...(await freePorts(protocols.length - 1))];
  return protocols.map((protocol, index) => `${protocol}://${host}:${ports[index]}`).join(',');
}

async function tlsProperties(): Promise<BrokerProperties> {
  const { server, trustStore } = await certificates();
  return {
    'ssl.keystore.type': 'PKCS12',
    'ssl.keystore.location': server,
    'ssl.keystore.password': STORE_PASSWORD,
    'ssl.key.password': STORE_PASSWORD,
    'ssl.truststore.type': 'PKCS12',
    'ssl.truststore.location': trustStore,
    'ssl.truststore.password': STORE_PASSWORD,
  };
}

/**
 * Writes the brokers' JAAS configuration to a file, and returns its path. The file is kept in the shared cache folder,
 * because the JVM flags must contain its path before the cluster's own folder exists.
 */
async function loginsFile(): Promise<string> {
  const name = `logins-${createHash('sha256').update(LOGINS).digest('hex').slice(0, 12)}`;
  const folder = await buildOnce(path.join(CACHE, 'logins', name), (output) =>
    writeFile(path.join(output, 'jaas.conf'), LOGINS),
  );
  return path.join(folder, 'jaas.conf');
}
