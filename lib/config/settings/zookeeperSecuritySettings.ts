import { WITH_ZOOKEEPER } from '../memberKinds';
import type { Settings } from '../settingTypes';
import { TLS_SETTINGS } from './tlsSettings';

const KAFKA_SETTING = { kinds: WITH_ZOOKEEPER, source: 'kafka.server.KafkaConfig' } as const;
const WITH_TLS = { ...KAFKA_SETTING, needs: 'zookeeper.ssl.client.enable' } as const;
/** System properties in the JVM. */
const ZOOKEEPER_PROPERTY = {
  kinds: WITH_ZOOKEEPER,
  emptyIsUnset: true,
  source: 'org.apache.zookeeper.client.ZKClientConfig',
} as const;

/** TLS and SASL for connections to ZooKeeper. */
export const ZOOKEEPER_SECURITY_SETTINGS = {
  'zookeeper.ssl.client.enable': {
    ...KAFKA_SETTING,
    type: 'boolean',
    default: false,
    emptyIsUnset: true,
    doc: 'Whether connections to ZooKeeper use TLS. `zookeeper.connect` must then name the `secureClientPort` of each server. The `ssl.*` settings for brokers do not apply to ZooKeeper.',
  },
  'zookeeper.clientCnxnSocket': {
    ...KAFKA_SETTING,
    type: 'string',
    default: 'none',
    expected: 'any text',
    problem: () => undefined,
    emptyIsUnset: true,
    doc: 'Has no effect. It is accepted because the JVM needs it for TLS.',
  },
  'zookeeper.ssl.truststore.type': {
    ...TLS_SETTINGS['ssl.truststore.type'],
    ...WITH_TLS,
    doc: 'Like `ssl.truststore.type`, for ZooKeeper.',
  },
  'zookeeper.ssl.truststore.location': {
    ...TLS_SETTINGS['ssl.truststore.location'],
    ...WITH_TLS,
    doc: 'File with the certificates that are trusted for ZooKeeper, in one of the formats of `ssl.truststore.location`. Without it, the certificates that come with Node are trusted.',
  },
  'zookeeper.ssl.truststore.password': {
    ...TLS_SETTINGS['ssl.truststore.password'],
    ...WITH_TLS,
    doc: 'Password of the file in `zookeeper.ssl.truststore.location`.',
  },
  'zookeeper.ssl.keystore.type': {
    ...TLS_SETTINGS['ssl.keystore.type'],
    ...WITH_TLS,
    doc: 'Like `ssl.keystore.type`, for ZooKeeper.',
  },
  'zookeeper.ssl.keystore.location': {
    ...TLS_SETTINGS['ssl.keystore.location'],
    ...WITH_TLS,
    doc: "File with this client's private key and certificate, in one of the formats of `ssl.keystore.location`. By default, ZooKeeper requires a client certificate.",
  },
  'zookeeper.ssl.keystore.password': {
    ...TLS_SETTINGS['ssl.keystore.password'],
    ...WITH_TLS,
    doc: 'Password of the file in `zookeeper.ssl.keystore.location`, and of the key in it.',
  },
  'zookeeper.ssl.enabled.protocols': {
    ...TLS_SETTINGS['ssl.enabled.protocols'],
    ...WITH_TLS,
    doc: 'Like `ssl.enabled.protocols`, for ZooKeeper.',
  },
  'zookeeper.ssl.cipher.suites': {
    ...TLS_SETTINGS['ssl.cipher.suites'],
    ...WITH_TLS,
    doc: 'Like `ssl.cipher.suites`, for ZooKeeper.',
  },
  'zookeeper.ssl.endpoint.identification.algorithm': {
    ...TLS_SETTINGS['ssl.endpoint.identification.algorithm'],
    ...WITH_TLS,
    doc: 'With `https`, the certificate of a server must match its host in `zookeeper.connect`. An empty value turns off this check, but not the check of the issuer.',
  },
  'zookeeper.sasl.client': {
    ...ZOOKEEPER_PROPERTY,
    type: 'boolean',
    default: true,
    doc: 'Whether to log in to ZooKeeper if the JAAS file in `java.security.auth.login.config` has a section for it. `DigestLoginModule` logs in with DIGEST-MD5, and `Krb5LoginModule` with Kerberos.',
  },
  'zookeeper.sasl.clientconfig': {
    ...ZOOKEEPER_PROPERTY,
    type: 'string',
    default: { text: 'Client' },
    expected: 'the name of a section',
    problem: () => undefined,
    doc: 'The section of the JAAS file with the login for ZooKeeper.',
  },
  'zookeeper.sasl.client.username': {
    ...ZOOKEEPER_PROPERTY,
    type: 'string',
    default: { text: 'zookeeper' },
    expected: 'the name of a Kerberos service',
    problem: () => undefined,
    doc: "The first part of the servers' Kerberos principals: `zookeeper` for `zookeeper/zk1.example.com@EXAMPLE.COM`.",
  },
} as const satisfies Settings;
