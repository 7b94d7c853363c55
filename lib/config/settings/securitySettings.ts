import { faultOf } from '../../util/parseFault';
import { CONVERT_KEY_STORE, CONVERT_TRUST_STORE } from '../security/storeFile';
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
    choices: ['PEM'],
    default: 'PEM',
    ignoreCase: true,
    hints: {
      jks: `Node cannot read a Java key store; ${CONVERT_TRUST_STORE}`,
      pkcs12: `Node cannot read a PKCS12 file as a trust store; ${CONVERT_TRUST_STORE}`,
    },
    doc: 'Format of the trust store. Node cannot read JKS, the default of the JVM; convert such a file with `keytool -list -rfc -keystore truststore.jks > truststore.pem`.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.truststore.location': {
    type: 'string',
    default: 'none',
    expected: 'the path of a PEM file',
    fault: pathFault,
    doc: 'File with the trusted certificates. It is read once, when the connector is created. As in Java, the certificate of an intermediate issuer is enough, except with Node before 20.18 or 22.9, which needs the root certificate. Without this file and without `ssl.truststore.certificates`, the certificates that come with Node are trusted.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.truststore.certificates': {
    type: 'string',
    default: 'none',
    // A secret, as in the JVM, because a private key may be put here by mistake.
    secret: true,
    expected: 'PEM text with certificates',
    fault: emptyFault,
    doc: 'The trusted certificates as PEM text, instead of `ssl.truststore.location`.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.truststore.password': {
    type: 'string',
    default: 'none',
    secret: true,
    expected: 'any text',
    fault: noFault,
    doc: 'Accepted with a warning, but has no effect: a PEM trust store has no password.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.type': {
    type: 'choice',
    choices: ['PEM', 'PKCS12'],
    default: 'PEM',
    ignoreCase: true,
    hints: { jks: `Node cannot read a Java key store; ${CONVERT_KEY_STORE}` },
    doc: "Format of the key store. Node cannot read JKS, the default of the JVM; convert such a file with `keytool -importkeystore -srckeystore client.jks -destkeystore client.p12 -deststoretype PKCS12`. Node also trusts the issuers' certificates in a PKCS12 file, whatever the trust store contains. Use PEM to avoid that.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.location': {
    type: 'string',
    default: 'none',
    expected: 'the path of a PEM or PKCS12 file',
    fault: pathFault,
    doc: "File with this client's private key and certificate, for brokers that require client certificates. The certificates of its issuers follow the client's own. The file is read once, when the connector is created.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.password': {
    type: 'string',
    default: 'none',
    secret: true,
    expected: 'any text',
    fault: noFault,
    doc: 'Password of the key store. Required for PKCS12, not allowed for PEM.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.key': {
    type: 'string',
    default: 'none',
    secret: true,
    expected: 'PEM text with a private key',
    fault: emptyFault,
    doc: "This client's private key as PEM text, instead of `ssl.keystore.location`. Requires `ssl.keystore.certificate.chain`.",
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.keystore.certificate.chain': {
    type: 'string',
    default: 'none',
    // A secret, as in the JVM, because the private key may be put here by mistake.
    secret: true,
    expected: "PEM text with the client's certificate, then those of its issuers",
    fault: emptyFault,
    doc: 'The certificate that belongs to `ssl.keystore.key`, as PEM text, followed by the certificates of its issuers.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.key.password': {
    type: 'string',
    default: 'none',
    secret: true,
    expected: 'any text',
    fault: noFault,
    doc: 'Password of the private key, if the key is an encrypted PEM key.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.enabled.protocols': {
    type: 'string',
    default: { text: 'TLSv1.2,TLSv1.3' },
    expected: 'TLS versions separated by commas, such as "TLSv1.2,TLSv1.3"',
    fault: faultOf(parseTlsVersions),
    doc: 'TLS versions that may be used. They must include TLSv1.2 or TLSv1.3, and must not skip a version in between.',
    source: 'org.apache.kafka.common.config.SslConfigs',
  },
  'ssl.cipher.suites': {
    type: 'string',
    default: 'none',
    expected: 'names of cipher suites, from Java or OpenSSL, separated by commas',
    fault: faultOf(parseCipherSuites),
    doc: "Cipher suites that may be used, in order of preference. The default is Node's own list. A TLS version without a suite in this list is not used.",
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

function pathFault(text: string): string | undefined {
  if (text.includes('\0')) return 'a path cannot contain the character U+0000';
  return emptyFault(text);
}

function emptyFault(text: string): string | undefined {
  return text.trim() === '' ? 'it is empty' : undefined;
}

function noFault(): undefined {
  return undefined;
}
