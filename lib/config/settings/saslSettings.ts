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

/** The SASL settings for logging in to the brokers. */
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
    doc: 'How to log in to brokers. If omitted, it is the mechanism of the constructor option `sasl`, or else GSSAPI, as in Java. See docs/reference/security.md.',
    source: 'org.apache.kafka.common.config.SaslConfigs',
  },
  'sasl.username': {
    ...OPTIONAL_TEXT,
    doc: 'The user for PLAIN and SCRAM, as in librdkafka. `sasl.jaas.config` wins if both are set.',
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
    doc: 'The login to brokers, with PlainLoginModule, ScramLoginModule, Krb5LoginModule or OAuthBearerLoginModule to match the mechanism.',
    source: 'org.apache.kafka.common.config.SaslConfigs',
  },
  'java.security.auth.login.config': {
    type: 'string',
    default: 'none',
    emptyIsUnset: true,
    expected: 'the path of a JAAS file',
    problem: checkedWhenUsed,
    doc: 'A JAAS file, which the constructor reads. Its section `Client` logs in to ZooKeeper, and `KafkaClient` to brokers unless `sasl.jaas.config` or `sasl.username` is set.',
    source: 'this package',
  },
  'sasl.kerberos.service.name': {
    type: 'string',
    default: 'none',
    emptyIsUnset: true,
    expected: 'a name such as "kafka"',
    problem: checkedWhenUsed,
    doc: "The first part of the brokers' principals. GSSAPI needs it, or the JAAS option `serviceName`.",
    source: 'org.apache.kafka.common.config.SaslConfigs',
  },
  'sasl.oauthbearer.token.endpoint.url': {
    ...OPTIONAL_TEXT,
    expected: 'a URL that starts with https:, http: or file:',
    doc: 'An OAuth server that issues tokens for client credentials, or a file that contains a token.',
  },
  'sasl.oauthbearer.client.credentials.client.id': {
    ...OPTIONAL_TEXT,
    doc: 'Replaces the option `clientId` in `sasl.jaas.config`.',
  },
  'sasl.oauthbearer.client.credentials.client.secret': {
    ...OPTIONAL_TEXT,
    secret: true,
    doc: 'Replaces the option `clientSecret` in `sasl.jaas.config`.',
  },
  'sasl.oauthbearer.scope': {
    ...OPTIONAL_TEXT,
    doc: 'Replaces the option `scope` in `sasl.jaas.config`.',
  },
  'sasl.oauthbearer.header.urlencode': {
    type: 'boolean',
    default: false,
    emptyIsUnset: true,
    doc: 'Whether to URL-encode the client id and secret, which some token endpoints need for `+` or `%`.',
    source: 'org.apache.kafka.common.config.SaslConfigs',
  },
} as const satisfies Settings;

function checkedWhenUsed(): undefined {
  return undefined;
}
