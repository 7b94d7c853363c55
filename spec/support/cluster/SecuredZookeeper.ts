import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import type { ConnectorConfig } from '../../../lib';
import { certificates, STORE_PASSWORD } from './certificates';
import { HOST } from './clusterFiles';
import { freePorts, startOnFreePorts } from './freePorts';
import { RealCluster, type RealClusterOptions } from './RealCluster';

const DIGEST_MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule';

/**
 * The passwords of the ZooKeeper test users, by user name. They cover ASCII, Latin-1 and other Unicode text, because
 * DIGEST-MD5 encodes a password differently if it has a character outside Latin-1.
 */
export const PASSWORDS = { app: 'app-secret', latin: 'grüße, "quoted"', unicode: 'grüße-€' };

/** The JAAS entry that makes a ZooKeeper server accept the users in `PASSWORDS`. */
export const DIGEST_USERS = `${DIGEST_MODULE} required ${Object.entries(PASSWORDS)
  .map(([user, password]) => `user_${user}=${JSON.stringify(password)}`)
  .join(' ')};`;

/** These properties make a ZooKeeper server (3.7 or later) reject clients that have not authenticated with SASL. */
export const SASL_REQUIRED = { 'enforce.auth.enabled': 'true', 'enforce.auth.schemes': 'sasl' };

/** Returns the JAAS entry with which a client logs in as `user` through DIGEST-MD5. */
export function digestEntry(user: keyof typeof PASSWORDS, password = PASSWORDS[user]): string {
  return `${DIGEST_MODULE} required username="${user}" password=${JSON.stringify(password)};`;
}

export interface SecuredZookeeperOptions extends RealClusterOptions {
  /** The ZooKeeper server's JAAS entry. If it is omitted, the server does not offer SASL. */
  readonly login?: string;
  /**
   * Makes ZooKeeper also listen on a TLS port, and selects the certificate that it presents. The 'server' certificate
   * is valid for localhost, and 'elsewhere' only for another host name. TLS requires a single ZooKeeper server of
   * version 3.5 or later.
   */
  readonly certificate?: 'server' | 'elsewhere';
}

/** A real cluster whose ZooKeeper has SASL or TLS. By default it has no brokers. */
export class SecuredZookeeper implements AsyncDisposable {
  readonly cluster: RealCluster;
  readonly tlsPort: number;
  readonly #folder: string;
  #fileCount = 0;

  private constructor(cluster: RealCluster, tlsPort: number, folder: string) {
    this.cluster = cluster;
    this.tlsPort = tlsPort;
    this.#folder = folder;
  }

  static async start({ login, certificate, ...options }: SecuredZookeeperOptions): Promise<SecuredZookeeper> {
    const folder = await mkdtemp(path.join(tmpdir(), 'zookeeper-jaas-'));
    const jvmFlags = [...(options.jvmFlags ?? [])];
    try {
      if (login !== undefined) {
        const file = path.join(folder, 'server.conf');
        await writeFile(file, `Server { ${login} };`);
        jvmFlags.push(
          `-Djava.security.auth.login.config=${file}`,
          '-Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
        );
      }
      return await startOnFreePorts(async () => {
        const [tlsPort = 0] = await freePorts(1);
        const tls = certificate && (await tlsProperties(tlsPort, certificate));
        const zookeeperProperties = { ...tls, ...options.zookeeperProperties };
        const cluster = await RealCluster.start({
          brokers: 0,
          chroot: '',
          ...options,
          jvmFlags,
          zookeeperProperties,
        });
        return new SecuredZookeeper(cluster, tlsPort, folder);
      });
    } catch (error) {
      await rm(folder, { recursive: true });
      throw error;
    }
  }

  /** The client settings for connecting without TLS. They use `localhost`, because Kerberos needs a host name. */
  get plain(): Partial<ConnectorConfig> {
    return { 'zookeeper.connect': this.cluster.zookeeperConnect.replaceAll(HOST, 'localhost') };
  }

  /**
   * Returns the client settings for connecting with TLS and a client certificate. The settings have the same names as
   * in Kafka's own tools.
   */
  async tls(): Promise<Partial<ConnectorConfig>> {
    const { trustStore, client } = await certificates();
    return {
      'zookeeper.connect': `localhost:${this.tlsPort}`,
      'zookeeper.clientCnxnSocket': 'org.apache.zookeeper.ClientCnxnSocketNetty',
      'zookeeper.ssl.client.enable': true,
      'zookeeper.ssl.truststore.location': trustStore,
      'zookeeper.ssl.truststore.password': STORE_PASSWORD,
      'zookeeper.ssl.keystore.location': client,
      'zookeeper.ssl.keystore.password': STORE_PASSWORD,
    };
  }

  /** Writes a JAAS file with `entry` in its `Client` section, and returns the setting that points to the file. */
  async login(entry: string): Promise<Partial<ConnectorConfig>> {
    const file = path.join(this.#folder, `client-${++this.#fileCount}.conf`);
    await writeFile(file, `Client { ${entry} };`);
    return { 'java.security.auth.login.config': file };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster.stop();
    await rm(this.#folder, { recursive: true });
  }
}

async function tlsProperties(
  port: number,
  certificate: 'server' | 'elsewhere',
): Promise<Record<string, string>> {
  const files = await certificates();
  return {
    serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
    secureClientPort: String(port),
    secureClientPortAddress: HOST,
    'ssl.keyStore.location': files[certificate],
    'ssl.keyStore.password': STORE_PASSWORD,
    'ssl.trustStore.location': files.trustStore,
    'ssl.trustStore.password': STORE_PASSWORD,
  };
}
