import { problemOf } from '../../common/parseProblem';
import { parseJaasEntry } from '../security/jaasSyntax';
import type { Settings } from '../settingTypes';

const OPTIONAL_TEXT = {
  type: 'string',
  default: 'none',
  emptyIsUnset: true,
  expected: 'any text',
  problem: checkedWhenUsed,
  source: 'org.apache.kafka.common.config.SaslConfigs',
} as const;

/** How this client logs in to the brokers. */
export const SASL_SETTINGS = {
  'sasl.mechanism': {
    type: 'choice',
    librdkafkaName: 'sasl.mechanisms',
    choices: ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'GSSAPI', 'OAUTHBEARER'],
    default: 'none',
    hints: {
      AWS_MSK_IAM: 'MSK accepts the same identities with OAUTHBEARER and the option sasl',
      kerberos: 'its mechanism is called GSSAPI',
    },
    doc: 'How to log in if `security.protocol` is `SASL_PLAINTEXT` or `SASL_SSL`. Without it, the mechanism is that of the constructor option `sasl`, or else GSSAPI (Kerberos), as in Java. GSSAPI needs the npm package `kerberos`, and OAUTHBEARER needs `sasl.oauthbearer.token.endpoint.url` or the option `sasl`. Omit it for a custom mechanism.',
    source: 'org.apache.kafka.common.config.SaslConfigs',
  },
  'sasl.username': {
    ...OPTIONAL_TEXT,
    doc: 'The user name for PLAIN and the SCRAM mechanisms, as in librdkafka. With `sasl.password`, it is a shorter way to write `sasl.jaas.config`, which wins if both are set.',
    source: 'this package',
  },
  'sasl.password': {
    ...OPTIONAL_TEXT,
    secret: true,
    doc: 'The password of `sasl.username`.',
    source: 'this package',
  },
  'sasl.jaas.config': {
    type: 'string',
    default: 'none',
    secret: true,
    expected:
      'a login module with its options, such as org.apache.kafka.common.security.plain.PlainLoginModule required username="…" password="…";',
    problem: problemOf(parseJaasEntry),
    doc: 'The login to brokers, in the syntax of the JVM. Use PlainLoginModule for PLAIN, ScramLoginModule for the SCRAM mechanisms, Krb5LoginModule for GSSAPI, and OAuthBearerLoginModule for OAUTHBEARER.',
    source: 'org.apache.kafka.common.config.SaslConfigs',
  },
  'java.security.auth.login.config': {
    type: 'string',
    default: 'none',
    emptyIsUnset: true,
    expected: 'the path of a JAAS file',
    problem: checkedWhenUsed,
    doc: 'The JAAS file that a JVM gets in the system property of this name. Its section `KafkaClient` is the login to brokers, unless `sasl.jaas.config` or `sasl.username` is set, and its section `Client` is the login to ZooKeeper. It is read when the connector is created.',
    source: 'this package',
  },
  'sasl.kerberos.service.name': {
    type: 'string',
    default: 'none',
    emptyIsUnset: true,
    expected: 'a name such as "kafka"',
    problem: checkedWhenUsed,
    doc: "The first part of the brokers' Kerberos principals: `kafka` for `kafka/broker1.example.com@EXAMPLE.COM`. Required for GSSAPI, unless Krb5LoginModule has the option `serviceName`.",
    source: 'org.apache.kafka.common.config.SaslConfigs',
  },
  'sasl.oauthbearer.token.endpoint.url': {
    ...OPTIONAL_TEXT,
    expected: 'a URL that starts with https:, http: or file:',
    doc: 'Where OAUTHBEARER gets its tokens: an OAuth server that issues them for client credentials, or a file that contains one. The credentials are the options `clientId` and `clientSecret` in `sasl.jaas.config`.',
  },
  'sasl.oauthbearer.client.credentials.client.id': {
    ...OPTIONAL_TEXT,
    doc: 'The client id for the token endpoint. It replaces the option `clientId` in `sasl.jaas.config`.',
  },
  'sasl.oauthbearer.client.credentials.client.secret': {
    ...OPTIONAL_TEXT,
    secret: true,
    doc: 'The client secret for the token endpoint. It replaces the option `clientSecret` in `sasl.jaas.config`.',
  },
  'sasl.oauthbearer.scope': {
    ...OPTIONAL_TEXT,
    doc: 'The scope to request from the token endpoint. It replaces the option `scope` in `sasl.jaas.config`.',
  },
  'sasl.oauthbearer.header.urlencode': {
    type: 'boolean',
    default: false,
    emptyIsUnset: true,
    doc: 'Whether to URL-encode the client id and secret for the token endpoint. Some servers need this for secrets with characters such as `+` and `%`.',
    source: 'org.apache.kafka.common.config.SaslConfigs',
  },
} as const satisfies Settings;

function checkedWhenUsed(): undefined {
  return undefined;
}
