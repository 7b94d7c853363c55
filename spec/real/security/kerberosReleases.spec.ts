import { settingsFor } from '../../support/clientSecurity';
import { securedBrokers } from '../../support/cluster/securedBrokers';
import { startCluster } from '../../support/cluster/startCluster';
import { Kdc } from '../../support/kerberos/Kdc';
import { kerberosBrokers } from '../support/saslBrokers';
import {
  NO_FLAWS,
  newGroup,
  PARTITIONS,
  produce,
  readAll,
  refusalOf,
  startMember,
} from '../support/securedReaders';

/** Old brokers read their default realm from an internal class of the JDK. */
const READ_REALM = '--add-exports=java.security.jgss/sun.security.krb5=ALL-UNNAMED';

let kdc: Kdc;

beforeAll(async () => {
  kdc = await Kdc.start();
});

afterAll(() => kdc.stop());

it.each(['0.9.0.1', '0.11.0.3', '1.1.1', '2.8.2'])(
  'a member reads from Kafka %s with Kerberos over TLS',
  async (kafka) => {
    const service = { 'sasl.kerberos.service.name': 'kafka' };
    const logins = await kdc.file(
      'broker.conf',
      `KafkaServer { ${await kdc.loginModule('kafka/127.0.0.1')} };`,
    );
    await using cluster = await startCluster({
      on: 'real',
      kafka,
      ...(await securedBrokers({
        protocols: ['PLAINTEXT', 'SASL_SSL'],
        properties: { ...service, 'sasl.enabled.mechanisms': 'GSSAPI' },
      })),
      jvmFlags: [kdc.jvmFlag, READ_REALM, `-Djava.security.auth.login.config=${logins}`],
    });
    await cluster.createTopic('orders', { partitions: PARTITIONS });
    const produced = await produce(cluster, 'first');
    await using member = await startMember(cluster, newGroup(), {
      ...(await settingsFor({ protocol: 'SASL_SSL' })),
      ...service,
      'sasl.jaas.config': await kdc.loginModule('app'),
    });
    await expect(readAll(produced, [member])).resolves.toEqual(NO_FLAWS);
  },
);

it.each(['1.1.1', '3.9.1'])(
  'a member does not start if Kafka %s has no user name for its principal',
  async (kafka) => {
    const brokers = await kerberosBrokers(kafka, kdc, {
      'sasl.kerberos.principal.to.local.rules': 'RULE:[1:$1]',
    });
    await using cluster = brokers.cluster;
    const refusal = await refusalOf(cluster, {
      'security.protocol': 'SASL_PLAINTEXT',
      'sasl.kerberos.service.name': 'kafka',
      'sasl.jaas.config': await kdc.loginModule('app/host'),
    });
    expect(refusal).toContain('sasl.kerberos.principal.to.local.rules');
  },
);
