import { errorCode, errorText } from '../common/errorText';

/** Node's codes for a certificate chain that cannot be verified. */
const UNTRUSTED = new Set([
  ...['DEPTH_ZERO_SELF_SIGNED_CERT', 'SELF_SIGNED_CERT_IN_CHAIN', 'UNABLE_TO_VERIFY_LEAF_SIGNATURE'],
  ...['UNABLE_TO_GET_ISSUER_CERT', 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY', 'CERT_UNTRUSTED', 'CERT_REJECTED'],
  ...['CERT_SIGNATURE_FAILURE', 'CERT_CHAIN_TOO_LONG', 'CERT_REVOKED', 'INVALID_CA', 'INVALID_PURPOSE'],
  ...['PATH_LENGTH_EXCEEDED', 'UNABLE_TO_DECODE_ISSUER_PUBLIC_KEY', 'UNABLE_TO_DECRYPT_CERT_SIGNATURE'],
]);

const OUTSIDE_VALIDITY = new Set(['CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID']);

/** Node's error codes that indicate that the server does not use TLS. */
const NOT_TLS = new Set([
  ...['ERR_SSL_WRONG_VERSION_NUMBER', 'ERR_SSL_PACKET_LENGTH_TOO_LONG', 'ERR_SSL_HTTP_REQUEST'],
  ...['ERR_SSL_RECORD_LAYER_FAILURE', 'ERR_SSL_UNKNOWN_PROTOCOL', 'ERR_SSL_BAD_RECORD_TYPE'],
]);

/**
 * Matches the TLS error codes with which a server rejects the client's certificate, or reports that a certificate is
 * missing. UNEXPECTED_MESSAGE is included because of Kafka 0.9 and 0.10. If the client has no certificate, those
 * brokers send no alert, and repeat their last handshake message instead.
 */
const KEY_REJECTED = /ALERT_.*(CERTIFICATE|UNKNOWN_CA|ACCESS_DENIED)|^ERR_SSL_UNEXPECTED_MESSAGE$/;

/** The wording and the setting names to use in advice, for brokers and for ZooKeeper servers. */
const WORDS = {
  broker: {
    server: 'the broker',
    ssl: 'ssl',
    trust: 'ssl.truststore.location and ssl.truststore.certificates',
    hosts: 'advertised.listeners of the broker',
    tlsSwitch: 'security.protocol',
  },
  zookeeper: {
    server: 'the server',
    ssl: 'zookeeper.ssl',
    trust: 'zookeeper.ssl.truststore.location',
    hosts: 'zookeeper.connect',
    tlsSwitch: 'zookeeper.ssl.client.enable',
  },
} as const;

/** Explains a permanent TLS error and names the setting to check. Returns undefined for all other errors. */
export function tlsAdvice(error: unknown, peer: keyof typeof WORDS = 'broker'): string | undefined {
  const { server, ssl, trust, hosts, tlsSwitch } = WORDS[peer];
  const code = opensslCode(error);
  if (UNTRUSTED.has(code)) return `${server}'s certificate is not trusted; check ${trust}`;
  // Node reports the newer certificate verification errors of OpenSSL only as UNSPECIFIED.
  if (code === 'UNSPECIFIED') {
    return /too weak/.test(errorText(error))
      ? `a certificate in ${server}'s chain is signed with SHA-1 or MD5, or has a short key; Java may accept that, but it can be forged, so issue it again with SHA-256 and at least 2048 bits`
      : `${server}'s certificate is not trusted; check it and ${trust}`;
  }
  if (/DH_KEY_TOO_SMALL|WRONG_SIGNATURE_TYPE|UNSAFE_LEGACY_RENEGOTIATION/.test(code)) {
    return `${server} uses a handshake that Node considers insecure, although Java may accept it; update its Java, or choose ECDHE suites in ${ssl}.cipher.suites`;
  }
  if (OUTSIDE_VALIDITY.has(code)) {
    return `a certificate in ${server}'s chain has expired, or this machine's clock is wrong; renew it on ${server}, or in ${trust}`;
  }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    return `${server}'s certificate is for another host; check ${hosts}, or set ${ssl}.endpoint.identification.algorithm to an empty string`;
  }
  if (NOT_TLS.has(code)) return `the server does not use TLS; check ${tlsSwitch}`;
  if (/ALERT_PROTOCOL_VERSION|UNSUPPORTED_PROTOCOL|NO_PROTOCOLS_AVAILABLE/.test(code))
    return `no common TLS version; check ${ssl}.enabled.protocols`;
  if (/NO_(SHARED_)?CIPHER|NO_CIPHERS/.test(code))
    return `no common cipher suite; check ${ssl}.cipher.suites`;
  if (/ALERT_HANDSHAKE_FAILURE/.test(code)) {
    return `${server} aborted the handshake: it requires a client certificate (${ssl}.keystore.location) or another cipher suite (${ssl}.cipher.suites)`;
  }
  if (KEY_REJECTED.test(code))
    return `${server} rejects this client's certificate or requires one; check ${ssl}.keystore.location`;
  return undefined;
}

/**
 * Returns true if the error suggests that the server has rejected the client's certificate. In that case, it is worth
 * trying another key from the key store.
 */
export function mayRejectKey(error: unknown): boolean {
  const code = opensslCode(error);
  return KEY_REJECTED.test(code) || code.includes('ALERT_HANDSHAKE_FAILURE');
}

/**
 * Returns the code of a TLS error. If a TLS alert arrives during a write, Node reports only `EPROTO`, so a code of the
 * form `ERR_SSL_...` is built from the error message instead.
 */
function opensslCode(error: unknown): string {
  const code = errorCode(error);
  if (code === 'EPROTO') return `ERR_SSL_${errorText(error).toUpperCase().replaceAll(' ', '_')}`;
  return typeof code === 'string' ? code : '';
}
