import { problemOf } from '../../common/parseProblem';
import { parseCipherSuites, parseTlsVersions } from '../security/tlsProtocol';
import type { Settings } from '../settingTypes';

/** The settings for encrypting connections to brokers, and for the certificates to trust. */
export const TLS_SETTINGS = {
  'security.protocol': {
    type: 'choice',
    choices: ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'],
    default: 'PLAINTEXT',
    ignoreCase: true,
    doc: '`SSL` encrypts with TLS, `SASL_PLAINTEXT` logs in, and `SASL_SSL` does both. The brokers need a matching listener.',
    source: 'org.apache.kafka.clients.CommonClientConfigs',
  },
  'ssl.truststore.type': {
    type: 'choice',
    choices: ['JKS', 'PKCS12', 'PEM'],
    default: 'none',
    emptyIsUnset: true,
    ignoreCase: true,
    doc: 'Not needed, since the format is detected.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.truststore.location': {
    type: 'string',
    default: 'none',
    expected: 'the path of a JKS, PKCS12 or PEM file',
    problem: pathProblem,
    doc: "The certificates to trust instead of Node's own. An intermediate issuer is enough, but Node before 20.18 or 22.9 needs the root.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.truststore.certificates': {
    type: 'string',
    default: 'none',
    // Treated as a secret, as in the JVM, because a user may put a private key here by mistake.
    secret: true,
    expected: 'PEM text with certificates',
    problem: emptyProblem,
    doc: 'The trusted certificates, instead of `ssl.truststore.location`.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.truststore.password': {
    type: 'string',
    default: 'none',
    secret: true,
    expected: 'any text',
    problem: noProblem,
    doc: "The password of the trust store. Without it, the file's integrity is not checked, and encrypted PKCS12 cannot be read.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.type': {
    type: 'choice',
    choices: ['JKS', 'PKCS12', 'PEM'],
    default: 'none',
    emptyIsUnset: true,
    ignoreCase: true,
    doc: "Not needed, since the format is detected. With `PKCS12` and no trust store, the issuers in the key store are trusted besides Node's own.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.location': {
    type: 'string',
    default: 'none',
    expected: 'the path of a JKS, PKCS12 or PEM file',
    problem: pathProblem,
    doc: "This client's private key and certificate. In PEM, the issuers' certificates follow the client's.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.password': {
    type: 'string',
    default: 'none',
    secret: true,
    expected: 'any text',
    problem: noProblem,
    doc: 'Password of a JKS or PKCS12 key store. Not allowed for PEM.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.key': {
    type: 'string',
    default: 'none',
    secret: true,
    expected: 'PEM text with a private key',
    problem: emptyProblem,
    doc: "This client's key, instead of `ssl.keystore.location`. It requires `ssl.keystore.certificate.chain`.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.certificate.chain': {
    type: 'string',
    default: 'none',
    // Treated as a secret, as in the JVM, because a user may put the private key here by mistake.
    secret: true,
    expected: "PEM text with the client's certificate, then those of its issuers",
    problem: emptyProblem,
    doc: 'The certificates that belong to `ssl.keystore.key`.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.key.password': {
    type: 'string',
    default: 'none',
    secret: true,
    expected: 'any text',
    problem: noProblem,
    doc: 'The password of an encrypted PEM key, or of a key whose store has another one.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.enabled.protocols': {
    type: 'string',
    default: { text: 'TLSv1.2,TLSv1.3' },
    expected: 'TLS versions separated by commas, such as "TLSv1.2,TLSv1.3"',
    emptyIsUnset: true,
    problem: problemOf(parseTlsVersions),
    doc: 'The list must include TLSv1.2 or TLSv1.3. SSL versions, and versions below a gap in the list, are left out.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.cipher.suites': {
    type: 'string',
    default: 'none',
    expected: 'names of cipher suites, from Java or OpenSSL, separated by commas',
    emptyIsUnset: true,
    problem: problemOf(parseCipherSuites),
    doc: "Replaces Node's list, in order of preference. Unknown suites are skipped with a warning. A TLS version without a suite is not used, and one must remain.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.endpoint.identification.algorithm': {
    type: 'choice',
    choices: ['https', ''],
    default: 'https',
    ignoreCase: true,
    doc: "With `https`, a broker's certificate must match its host name. An empty value turns off only this check.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
} as const satisfies Settings;

function pathProblem(text: string): string | undefined {
  if (text.includes('\0')) return 'a path cannot contain the character U+0000';
  return emptyProblem(text);
}

function emptyProblem(text: string): string | undefined {
  return text.trim() === '' ? 'it is empty' : undefined;
}

function noProblem(): undefined {
  return undefined;
}
