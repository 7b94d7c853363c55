import { getCiphers, type SecureVersion } from 'node:tls';

import { excerpt } from '../../common/excerpt';
import { refuseText } from '../../common/parseProblem';

const VERSIONS: readonly SecureVersion[] = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'];
/**
 * Obsolete SSL versions. Java accepts these names in `ssl.enabled.protocols`, so this client accepts them, but never
 * enables them.
 */
const SSL_VERSIONS = ['SSLv2Hello', 'SSLv3'];
/** A pseudo cipher suite that signals secure renegotiation. OpenSSL sends it automatically, so it is ignored. */
const RENEGOTIATION_SIGNAL = 'TLS_EMPTY_RENEGOTIATION_INFO_SCSV';
const SUITE_NAME = /^(TLS|SSL|ECDHE?|DHE|AES\d+|DES|RC4)[_-][\w-]+$/;
const EMPTY_NAME = 'a name is missing; check the commas';

/** Reads `ssl.enabled.protocols`, such as `TLSv1.2,TLSv1.3`, in any order; the result is in ascending order. */
export function parseTlsVersions(text: string): readonly SecureVersion[] {
  const refuse = (reason: string): never => refuseText('ssl.enabled.protocols', reason);
  const names = text.split(',').map((name) => name.trim());
  for (const name of names) {
    if (name === '') refuse(EMPTY_NAME);
    if (!VERSIONS.some((version) => version === name) && !SSL_VERSIONS.includes(name)) {
      refuse(`unknown TLS version ${excerpt(name)}; valid versions: ${VERSIONS.join(', ')}`);
    }
  }
  const last = VERSIONS.findLastIndex((version) => names.includes(version));
  if (last < VERSIONS.indexOf('TLSv1.2')) {
    refuse(`Node no longer connects with ${[...new Set(names)].join(' or ')}; add TLSv1.2 or TLSv1.3`);
  }
  // Unlike Java, Node accepts only a minimum and a maximum TLS version, so the list cannot have a gap. If it has one,
  // keep only the versions above the gap. For example, "TLSv1,TLSv1.2" lacks TLSv1.1, and becomes just TLSv1.2.
  const gap = VERSIONS.findLastIndex((version, index) => index < last && !names.includes(version));
  return VERSIONS.slice(gap + 1, last + 1);
}

export interface CipherSuites {
  /** The supported suites, under their OpenSSL names. */
  readonly suites: readonly string[];
  /** The suites that Node does not support, spelled as the user wrote them. */
  readonly unsupported: readonly string[];
}

/** Reads `ssl.cipher.suites`, with names from Java or OpenSSL. */
export function parseCipherSuites(text: string): CipherSuites {
  const refuse = (reason: string): never => refuseText('ssl.cipher.suites', reason);
  const names = [...new Set(text.split(',').map((name) => name.trim()))];
  if (names.includes('')) refuse(EMPTY_NAME);
  // Check each name here, because OpenSSL silently ignores unknown names as long as it knows at least one.
  const known = new Set(getCiphers());
  const isKnown = (name: string): boolean => known.has(opensslName(name).toLowerCase());
  const suites = names.filter(isKnown).map(opensslName);
  const unknown = names.filter((name) => !isKnown(name));
  const wrong = unknown.find((name) => suites.length === 0 || !SUITE_NAME.test(name));
  if (wrong !== undefined) {
    refuse(
      `Node does not support the cipher suite ${excerpt(wrong)} on this machine; check its name, and whether the system's ` +
        'crypto policy turns it off',
    );
  }
  return { suites, unsupported: unknown.filter((name) => name !== RENEGOTIATION_SIGNAL) };
}

/** True if the OpenSSL name is that of a TLS 1.3 suite. No other TLS version uses those suites. */
export function isTls13Suite(suite: string): boolean {
  return suite.startsWith('TLS_');
}

/**
 * Converts a Java cipher suite name to its OpenSSL name, such as `TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256` to
 * `ECDHE-RSA-AES128-SHA256`. TLS 1.3 names are the same in both.
 */
export function opensslName(name: string): string {
  const match = /^TLS_([A-Z_]+)_WITH_(\w+)$/.exec(name.toUpperCase());
  if (!match) return name.toUpperCase();
  const [, keyExchange = '', cipher = ''] = match;
  const suite = cipher
    .replace(/_(128|256)/, '$1')
    .replace('_CBC', '')
    .replace(/^(CHACHA20_POLY1305)_SHA256$/, '$1');
  return (keyExchange === 'RSA' ? suite : `${keyExchange}_${suite}`).replaceAll('_', '-');
}
