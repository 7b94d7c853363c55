import path from 'node:path';

import { withKeywords } from '../../../support/keywords';
import { problemsOf, resolve, SCRAM_LOGIN, type GivenSettings } from '../support/securitySettings';
import { StoreFiles } from '../support/tlsFixtures';

const JAAS_FILE = 'java.security.auth.login.config';
const COORDINATOR = { 'group.membership': 'coordinator', 'bootstrap.servers': 'h1:9092' };

const files = new StoreFiles();
afterAll(() => files.remove());

/** The setting for a JAAS file that has a login in each of these sections. */
const jaas = (...sections: readonly string[]): GivenSettings => ({
  [JAAS_FILE]: files.text(...sections.map((name) => `${name} { ${SCRAM_LOGIN} };\n`)),
});

describe.each([
  ['a ZooKeeper group', {}],
  ['a coordinator group', COORDINATOR],
])('a JAAS file without security.protocol in %s', (_, group) => {
  it.each<[string, () => GivenSettings]>([
    ['it has a login only for the brokers', () => jaas('KafkaClient')],
    ['sasl.mechanism is set', () => ({ ...jaas('KafkaClient', 'Client'), 'sasl.mechanism': 'PLAIN' })],
    [
      'its password is a system property of Java',
      () => ({
        [JAAS_FILE]: files.text(`KafkaClient { ${SCRAM_LOGIN.replace('pass-word', '${secret}')} };`),
      }),
    ],
  ])('is refused if %s', (_, settings) => {
    expect(problemsOf({ ...group, ...settings() })).toEqual([
      withKeywords('security.protocol: is missing … KafkaClient … PLAINTEXT if that is intended'),
    ]);
  });

  it.each<[string, () => GivenSettings]>([
    ['it also has a login for ZooKeeper', () => jaas('KafkaClient', 'Client')],
    [
      'that login is in a section with another name',
      () => ({ ...jaas('KafkaClient', 'Zk'), 'zookeeper.sasl.clientconfig': 'Zk' }),
    ],
    ['sasl.mechanism is left blank', () => ({ ...jaas('KafkaClient', 'Client'), 'sasl.mechanism': '' })],
    ['it has no section for the brokers', () => ({ ...jaas('Client'), 'sasl.mechanism': 'PLAIN' })],
    ['that section is empty', () => ({ [JAAS_FILE]: files.text('KafkaClient { };') })],
    [
      'it is not needed and does not exist',
      () => ({ [JAAS_FILE]: path.join(files.folder, 'missing'), 'zookeeper.sasl.client': 'false' }),
    ],
  ])('is accepted if %s', (_, settings) => {
    expect(resolve({ ...group, ...settings() }).security).toEqual({ protocol: 'PLAINTEXT' });
  });
});

it('a JAAS file for the brokers is accepted if PLAINTEXT is chosen', () => {
  const settings = { ...jaas('KafkaClient'), 'security.protocol': 'PLAINTEXT' };
  expect(resolve(settings).security).toEqual({ protocol: 'PLAINTEXT' });
});

describe.each(['zookeeper.ssl.truststore.location', 'zookeeper.ssl.keystore.location'])('%s', (store) => {
  const settings = { [store]: '/etc/zookeeper/store.jks' };

  it.each([undefined, ''])('is refused if zookeeper.ssl.client.enable is %j', (value) => {
    expect(problemsOf({ ...settings, 'zookeeper.ssl.client.enable': value })).toEqual([
      withKeywords(`zookeeper.ssl.client.enable: is missing … ${store} … unencrypted … true … or false`),
    ]);
  });

  const unfilled = {
    [store]: '${env:NO_SUCH_STORE}',
    'config.providers': 'env',
    'config.providers.env.class': 'org.apache.kafka.common.config.provider.EnvVarConfigProvider',
  };

  it('is refused beside a password, even if its placeholder is not filled', () => {
    expect(problemsOf({ ...unfilled, 'zookeeper.auth': 'digest:alice:secret' })).toEqual([
      withKeywords('zookeeper.ssl.client.enable: is missing'),
    ]);
  });

  it.each<[string, GivenSettings]>([
    ['TLS is turned off on purpose', { 'zookeeper.ssl.client.enable': 'false' }],
    ['it is left blank', { [store]: ' ' }],
    ['its placeholder is not filled', unfilled],
    ['ZooKeeper is not used', COORDINATOR],
  ])('is accepted if %s', (_, others) => {
    expect(resolve({ ...settings, ...others }).zookeeper.tls).toBeUndefined();
  });
});
