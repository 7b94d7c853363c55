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
    doc: 'How connections to brokers are secured. `SSL` encrypts them with TLS, `SASL_PLAINTEXT` logs in with SASL, and `SASL_SSL` does both. The brokers need a listener with the same protocol. It must be set if the settings have a login or a key or trust store for the brokers.',
    source: 'org.apache.kafka.clients.CommonClientConfigs',
  },
  'ssl.truststore.type': {
    type: 'choice',
    choices: ['JKS', 'PKCS12', 'PEM'],
    default: 'none',
    emptyIsUnset: true,
    ignoreCase: true,
    doc: "The format of the trust store. You do not need to set it, because the format is detected from the file's content.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.truststore.location': {
    type: 'string',
    default: 'none',
    expected: 'the path of a JKS, PKCS12 or PEM file',
    problem: pathProblem,
    doc: "A file with the certificates to trust instead of Node's default CAs. It needs the brokers' root CA or, from Node 20.18 and 22.9 on, just their intermediate CA.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.truststore.certificates': {
    type: 'string',
    default: 'none',
    // Treated as a secret, as in the JVM, because a user may put a private key here by mistake.
    secret: true,
    expected: 'PEM text with certificates',
    problem: emptyProblem,
    doc: 'The trusted certificates as PEM text, as an alternative to `ssl.truststore.location`.',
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
    doc: [
      "The format of the key store. You do not need to set it, because the format is detected from the file's content.",
      '',
      "With `ssl.keystore.type=PKCS12` and no trust store, the client trusts the CA certificates in the key store as well as Node's default CAs.",
    ].join('\n'),
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.location': {
    type: 'string',
    default: 'none',
    expected: 'the path of a JKS, PKCS12 or PEM file',
    problem: pathProblem,
    doc: "A file with this client's private key and certificate. In a PEM file, the client's certificate must come first, followed by those of its issuers. If a JKS or PKCS12 file has several keys, the client tries up to eight of them until the server accepts one.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.password': {
    type: 'string',
    default: 'none',
    secret: true,
    expected: 'any text',
    problem: noProblem,
    doc: 'The password of a JKS or PKCS12 key store. It is not allowed for a PEM key store.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.key': {
    type: 'string',
    default: 'none',
    secret: true,
    expected: 'PEM text with a private key',
    problem: emptyProblem,
    doc: "This client's private key as PEM text, as an alternative to `ssl.keystore.location`. It requires `ssl.keystore.certificate.chain`.",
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
    doc: "The password of the private key. You need it for an encrypted PEM key, and for a key whose password differs from the key store's.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.enabled.protocols': {
    type: 'string',
    default: { text: 'TLSv1.2,TLSv1.3' },
    expected: 'TLS versions separated by commas, such as "TLSv1.2,TLSv1.3"',
    emptyIsUnset: true,
    problem: problemOf(parseTlsVersions),
    doc: 'The TLS versions to allow. The list must include TLSv1.2 or TLSv1.3. Entries such as SSLv3 are ignored. Leave no gap between versions: "TLSv1,TLSv1.2" lacks TLSv1.1, so it allows only TLSv1.2.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.cipher.suites': {
    type: 'string',
    default: 'none',
    expected: 'names of cipher suites, from Java or OpenSSL, separated by commas',
    emptyIsUnset: true,
    problem: problemOf(parseCipherSuites),
    doc: "The cipher suites to use instead of Node's defaults, in order of preference. Unknown suites are skipped with a warning. List at least one suite for each TLS version that you want to use.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.endpoint.identification.algorithm': {
    type: 'choice',
    choices: ['https', ''],
    default: 'https',
    ignoreCase: true,
    doc: "With `https`, a broker's certificate must match its host name. An empty value turns off the host name check, but the certificate must still be trusted.",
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
