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

const LIBRDKAFKA_TEXT = { ...OPTIONAL_TEXT, isLenient: true, source: 'this package' } as const;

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
    doc: 'The SASL mechanism for logging in to brokers. The default is GSSAPI, as in Java. If you pass a login in the constructor option `sasl`, the default is the mechanism of that login. See docs/reference/security.md.',
    source: 'org.apache.kafka.common.config.SaslConfigs',
  },
  'sasl.username': {
    ...OPTIONAL_TEXT,
    doc: 'The user name for PLAIN and SCRAM, as in librdkafka. It is ignored if `sasl.jaas.config` is set.',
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
    doc: 'The JAAS entry for logging in to brokers. Its login module must match `sasl.mechanism`: PlainLoginModule, ScramLoginModule, Krb5LoginModule or OAuthBearerLoginModule.',
    source: 'org.apache.kafka.common.config.SaslConfigs',
  },
  'java.security.auth.login.config': {
    type: 'string',
    default: 'none',
    emptyIsUnset: true,
    expected: 'the path of a JAAS file',
    problem: checkedWhenUsed,
    doc: 'A JAAS file, like the Java system property of this name. Its `Client` section is the login for ZooKeeper, and its `KafkaClient` section is the login for brokers. `sasl.jaas.config` or `sasl.username` overrides the `KafkaClient` section.',
    source: 'this package',
  },
  'sasl.kerberos.service.name': {
    type: 'string',
    default: 'none',
    emptyIsUnset: true,
    expected: 'a name such as "kafka"',
    problem: checkedWhenUsed,
    doc: "The service name in the brokers' Kerberos principals, such as `kafka` in `kafka/host@REALM`. GSSAPI needs either this setting or the JAAS option `serviceName`.",
    source: 'org.apache.kafka.common.config.SaslConfigs',
  },
  'sasl.oauthbearer.token.endpoint.url': {
    ...OPTIONAL_TEXT,
    expected: 'a URL that starts with https:, http: or file:',
    doc: 'The URL of an OAuth server that issues tokens in exchange for client credentials, or a `file:` URL of a file that contains a token.',
  },
  'sasl.oauthbearer.client.credentials.client.id': {
    ...OPTIONAL_TEXT,
    doc: 'The OAuth client id. It overrides the option `clientId` in `sasl.jaas.config`.',
  },
  'sasl.oauthbearer.client.credentials.client.secret': {
    ...OPTIONAL_TEXT,
    secret: true,
    doc: 'The OAuth client secret. It overrides the option `clientSecret` in `sasl.jaas.config`.',
  },
  'sasl.oauthbearer.client.id': {
    ...LIBRDKAFKA_TEXT,
    doc: 'The OAuth client id, as in librdkafka. It is used only if neither `sasl.oauthbearer.client.credentials.client.id` nor the JAAS entry gives one.',
  },
  'sasl.oauthbearer.client.secret': {
    ...LIBRDKAFKA_TEXT,
    secret: true,
    doc: 'The OAuth client secret, as in librdkafka. It is used only if neither `sasl.oauthbearer.client.credentials.client.secret` nor the JAAS entry gives one.',
  },
  'sasl.oauthbearer.extensions': {
    ...LIBRDKAFKA_TEXT,
    expected: 'comma-separated pairs, such as "logicalCluster=lkc-1,identityPoolId=pool-1"',
    doc: 'The SASL extensions to send with the token, as in librdkafka. They are sent only if the login uses `sasl.oauthbearer.client.id` or `sasl.oauthbearer.client.secret`, and the JAAS entry has no options named `extension_NAME`.',
  },
  'https.ca.location': {
    ...LIBRDKAFKA_TEXT,
    doc: "A PEM file with the CAs to trust for the OAuth server, as in librdkafka. It cannot be a directory. With `probe`, Node's default CAs apply. A trust store in the JAAS entry overrides it.",
  },
  'https.ca.pem': {
    ...LIBRDKAFKA_TEXT,
    // A user may put a private key here by mistake.
    secret: true,
    doc: 'The CAs to trust for the OAuth server as PEM text, as an alternative to `https.ca.location`.',
  },
  'sasl.oauthbearer.scope': {
    ...OPTIONAL_TEXT,
    doc: 'The OAuth scope to request. It overrides the option `scope` in `sasl.jaas.config`.',
  },
  'sasl.oauthbearer.header.urlencode': {
    type: 'boolean',
    default: false,
    emptyIsUnset: true,
    doc: 'Whether to URL-encode the client id and secret. Some token endpoints need this if the values contain `+` or `%`.',
    source: 'org.apache.kafka.common.config.SaslConfigs',
  },
} as const satisfies Settings;

function checkedWhenUsed(): undefined {
  return undefined;
}
