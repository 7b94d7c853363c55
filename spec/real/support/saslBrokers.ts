import type { ConnectorConfig, ConnectorOptions, SaslContext, SaslExchange, SaslLogin } from '../../../lib';
import type { BrokerConnection } from '../../../lib/kafka/connection/BrokerConnection';
import { listOffsetsRequest } from '../../../lib/kafka/protocol/listOffsets';
import { setUpClient } from '../../../lib/setUpClient';
import { freePorts } from '../../support/cluster/freePorts';
import type { RealClusterOptions, RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import type { BrokerProperties } from '../../support/cluster/TestCluster';
import type { Kdc } from '../../support/kerberos/Kdc';
import type { LocalMemberOptions } from '../../support/members/LocalMember';
import type { ProducedAt } from '../../support/produce/SteadyLoad';
import { newGroup, PARTITIONS, produce } from './securedReaders';

/** Kerberos needs a name. */
const HOST = 'localhost';

/** How long logins are valid where a spec is about their renewal. */
export const LIFETIME_MS = 10_000;

/** Brokers with a SASL_PLAINTEXT listener, and messages in the topic "orders". */
export interface SaslBrokers {
  readonly cluster: RealCluster;
  readonly produced: ProducedAt[];
  /** The settings of a coordinator group. */
  readonly coordinated: Partial<ConnectorConfig>;
  /** Returns a function that opens connections of one client to the first broker. */
  client(settings: Partial<ConnectorConfig>, options?: ConnectorOptions): () => Promise<Connection>;
}

type Connection = BrokerConnection & Disposable;

export async function kerberosBrokers(
  kafka: string,
  kdc: Kdc,
  properties: BrokerProperties = {},
): Promise<SaslBrokers> {
  const logins = await kdc.file('broker.conf', `KafkaServer { ${await kdc.loginModule(`kafka/${HOST}`)} };`);
  return saslBrokers(
    { kafka, jvmFlags: [kdc.jvmFlag, `-Djava.security.auth.login.config=${logins}`] },
    { 'sasl.kerberos.service.name': 'kafka', ...properties },
  );
}

/** Three brokers that accept unsigned tokens, for LIFETIME_MS. */
export function oauthBrokers(kafka: string): Promise<SaslBrokers> {
  return saslBrokers(
    { kafka, brokers: 3 },
    {
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'connections.max.reauth.ms': String(LIFETIME_MS),
      'listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config':
        'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker";',
    },
  );
}

/** The options of a member of a new group that logs in like this. */
export function memberWith(
  { cluster }: SaslBrokers,
  sasl: SaslLogin,
  settings: Partial<ConnectorConfig> = {},
): LocalMemberOptions {
  const properties = { 'security.protocol': 'SASL_PLAINTEXT', ...settings } as const;
  return {
    zookeeperConnect: cluster.zookeeperConnect,
    group: newGroup(),
    topics: { orders: 1 },
    properties,
    sasl,
  };
}

/** Counts the logins on each connection. */
export class CountedLogin implements SaslLogin {
  readonly mechanism: string;
  readonly #login: SaslLogin;
  readonly #counts = new Map<AbortSignal, number>();

  constructor(login: SaslLogin) {
    this.mechanism = login.mechanism;
    this.#login = login;
  }

  exchange(context: SaslContext): SaslExchange {
    this.#counts.set(context.signal, (this.#counts.get(context.signal) ?? 0) + 1);
    return this.#login.exchange(context);
  }

  /** The number of connections with at least this many logins. */
  connectionsWith(logins: number): number {
    return [...this.#counts.values()].filter((count) => count >= logins).length;
  }

  /** The errors of connections that this client has not closed itself. */
  get losses(): string[] {
    return [...this.#counts.keys()]
      .map(({ reason }) => String(reason))
      .filter((why) => why.includes('was lost'));
  }
}

/** Resolves with an empty list if the broker serves this connection. */
export function ping(connection: BrokerConnection): Promise<readonly unknown[]> {
  return connection.request(listOffsetsRequest([], 'read_uncommitted'));
}

async function saslBrokers(options: RealClusterOptions, properties: BrokerProperties): Promise<SaslBrokers> {
  let port = 0;
  const cluster = await startCluster({
    on: 'real',
    ...options,
    brokerProperties: async (broker) => {
      const [free = 0] = await freePorts(1);
      if (broker.id === 1) port = free;
      return {
        listeners: `PLAINTEXT://${broker.host}:${broker.port},SASL_PLAINTEXT://${HOST}:${free}`,
        ...properties,
      };
    },
  });
  await cluster.createTopic('orders', { partitions: PARTITIONS });
  const coordinated = { 'group.membership': 'coordinator', 'bootstrap.servers': `${HOST}:${port}` } as const;
  return {
    cluster,
    produced: await produce(cluster, 'first'),
    coordinated,
    client(settings, more) {
      const { connect } = setUpClient(
        { 'group.id': 'none', ...coordinated, ...settings },
        { logger: null, ...more },
      );
      return async () => {
        const connection = await connect({ host: HOST, port }, new AbortController().signal);
        return Object.assign(connection, { [Symbol.dispose]: () => connection.close() });
      };
    },
  };
}
