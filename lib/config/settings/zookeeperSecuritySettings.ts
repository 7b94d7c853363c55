import { WITH_ZOOKEEPER } from '../memberKinds';
import type { Settings } from '../settingTypes';
import { TLS_SETTINGS } from './tlsSettings';

const KAFKA_SETTING = { kinds: WITH_ZOOKEEPER, source: 'kafka.server.KafkaConfig' } as const;
const WITH_TLS = { ...KAFKA_SETTING, needs: 'zookeeper.ssl.client.enable' } as const;
/** The fields shared by the settings that ZooKeeper's Java client reads from JVM system properties. */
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
    doc: "Whether to connect to ZooKeeper with TLS. If it is true, `zookeeper.connect` must name the servers' `secureClientPort`. Configure TLS with the `zookeeper.ssl.*` settings, because the `ssl.*` settings do not apply to ZooKeeper. It must be set if the settings have a key or trust store for ZooKeeper.",
  },
  'zookeeper.clientCnxnSocket': {
    ...KAFKA_SETTING,
    type: 'string',
    default: 'none',
    expected: 'any text',
    problem: () => undefined,
    emptyIsUnset: true,
    doc: 'This setting has no effect. It is accepted because JVM clients need it for TLS.',
  },
  'zookeeper.ssl.truststore.type': {
    ...TLS_SETTINGS['ssl.truststore.type'],
    ...WITH_TLS,
    doc: 'Like `ssl.truststore.type`, for ZooKeeper.',
  },
  'zookeeper.ssl.truststore.location': {
    ...TLS_SETTINGS['ssl.truststore.location'],
    ...WITH_TLS,
    doc: 'Like `ssl.truststore.location`, for ZooKeeper.',
  },
  'zookeeper.ssl.truststore.password': {
    ...TLS_SETTINGS['ssl.truststore.password'],
    ...WITH_TLS,
    doc: 'Like `ssl.truststore.password`, for ZooKeeper.',
  },
  'zookeeper.ssl.keystore.type': {
    ...TLS_SETTINGS['ssl.keystore.type'],
    ...WITH_TLS,
    doc: 'Like `ssl.keystore.type`, for ZooKeeper.',
  },
  'zookeeper.ssl.keystore.location': {
    ...TLS_SETTINGS['ssl.keystore.location'],
    ...WITH_TLS,
    doc: 'Like `ssl.keystore.location`, for ZooKeeper. By default, ZooKeeper servers require a client certificate.',
  },
  'zookeeper.ssl.keystore.password': {
    ...TLS_SETTINGS['ssl.keystore.password'],
    ...WITH_TLS,
    doc: 'The password of `zookeeper.ssl.keystore.location` and of its key.',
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
    doc: 'Like `ssl.endpoint.identification.algorithm`, for the hosts in `zookeeper.connect`.',
  },
  'zookeeper.sasl.client': {
    ...ZOOKEEPER_PROPERTY,
    type: 'boolean',
    default: true,
    doc: 'Whether to log in to ZooKeeper, with DIGEST-MD5 or Kerberos, using the login in the JAAS file (`java.security.auth.login.config`), if there is one.',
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
    doc: "The service name in the ZooKeeper servers' Kerberos principals, such as `zookeeper` in `zookeeper/host@REALM`.",
  },
} as const satisfies Settings;
