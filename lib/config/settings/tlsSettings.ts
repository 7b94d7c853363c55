import { problemOf } from '../../common/parseProblem';
import { parseCipherSuites, parseTlsVersions } from '../security/tlsProtocol';
import type { Settings } from '../settingTypes';

/** How connections to brokers are encrypted, and which certificates are trusted. */
export const TLS_SETTINGS = {
  'security.protocol': {
    type: 'choice',
    choices: ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'],
    default: 'PLAINTEXT',
    ignoreCase: true,
    doc: 'How to connect to brokers: `SSL` encrypts the connection with TLS, `SASL_PLAINTEXT` logs in without encryption, and `SASL_SSL` does both. The brokers must have a listener for this protocol.',
    source: 'org.apache.kafka.clients.CommonClientConfigs',
  },
  'ssl.truststore.type': {
    type: 'choice',
    choices: ['JKS', 'PKCS12', 'PEM'],
    default: 'none',
    emptyIsUnset: true,
    ignoreCase: true,
    doc: 'Not needed: the format of the trust store is recognised by its content.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.truststore.location': {
    type: 'string',
    default: 'none',
    expected: 'the path of a JKS, PKCS12 or PEM file',
    problem: pathProblem,
    doc: 'File with the trusted certificates. It is read when the connector is created, and again for a new connection if it has changed. As in Java, the certificate of an intermediate issuer is enough, except with Node before 20.18 or 22.9, which needs the root certificate. Without this file and without `ssl.truststore.certificates`, the certificates that come with Node are trusted.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.truststore.certificates': {
    type: 'string',
    default: 'none',
    // A secret, as in the JVM, because a private key may be put here by mistake.
    secret: true,
    expected: 'PEM text with certificates',
    problem: emptyProblem,
    doc: 'The trusted certificates as PEM text, instead of `ssl.truststore.location`.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.truststore.password': {
    type: 'string',
    default: 'none',
    secret: true,
    expected: 'any text',
    problem: noProblem,
    doc: 'Password of a JKS or PKCS12 trust store. Without it, the file is not checked for changes, and a PKCS12 file can be read only if it is not encrypted.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.type': {
    type: 'choice',
    choices: ['JKS', 'PKCS12', 'PEM'],
    default: 'none',
    emptyIsUnset: true,
    ignoreCase: true,
    doc: 'Not needed: the format of the key store is recognised by its content. With `PKCS12` and no trust store, the issuers in the key store are trusted in addition to the certificates that come with Node.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.location': {
    type: 'string',
    default: 'none',
    expected: 'the path of a JKS, PKCS12 or PEM file',
    problem: pathProblem,
    doc: "File with this client's private key and certificate, for brokers that require client certificates. In a PEM file, the certificates of its issuers follow the client's own. The file is read when the connector is created, and again for a new connection if it has changed.",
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
    doc: "This client's private key as PEM text, instead of `ssl.keystore.location`. Requires `ssl.keystore.certificate.chain`.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.certificate.chain': {
    type: 'string',
    default: 'none',
    // A secret, as in the JVM, because the private key may be put here by mistake.
    secret: true,
    expected: "PEM text with the client's certificate, then those of its issuers",
    problem: emptyProblem,
    doc: 'The certificate that belongs to `ssl.keystore.key`, as PEM text, followed by the certificates of its issuers.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.key.password': {
    type: 'string',
    default: 'none',
    secret: true,
    expected: 'any text',
    problem: noProblem,
    doc: 'Password of the private key, if it differs from the password of the key store, or if the key is an encrypted PEM key.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.enabled.protocols': {
    type: 'string',
    default: { text: 'TLSv1.2,TLSv1.3' },
    expected: 'TLS versions separated by commas, such as "TLSv1.2,TLSv1.3"',
    emptyIsUnset: true,
    problem: problemOf(parseTlsVersions),
    doc: 'TLS versions that may be used. They must include TLSv1.2 or TLSv1.3. Versions of SSL are left out, and so are those below a version that the list skips.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.cipher.suites': {
    type: 'string',
    default: 'none',
    expected: 'names of cipher suites, from Java or OpenSSL, separated by commas',
    emptyIsUnset: true,
    problem: problemOf(parseCipherSuites),
    doc: "Cipher suites that may be used, in order of preference. The default is Node's own list. Suites that Node lacks are left out, with a warning. A TLS version without a suite in this list is not used.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.endpoint.identification.algorithm': {
    type: 'choice',
    choices: ['https', ''],
    default: 'https',
    ignoreCase: true,
    doc: 'With `https`, the certificate of a broker must match the host name that the client connects to. An empty value turns this check off.',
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
