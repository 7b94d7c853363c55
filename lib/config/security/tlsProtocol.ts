import { getCiphers, type SecureVersion } from 'node:tls';

import { excerpt } from '../../common/excerpt';
import { refuseText } from '../../common/parseProblem';

const VERSIONS: readonly SecureVersion[] = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'];
const EMPTY_NAME = 'a name is missing; check the commas';

/** Reads `ssl.enabled.protocols`, such as `TLSv1.2,TLSv1.3`, in any order; the result is in ascending order. */
export function parseTlsVersions(text: string): readonly SecureVersion[] {
  const refuse = (reason: string): never => refuseText('ssl.enabled.protocols', reason);
  const names = text.split(',').map((name) => name.trim());
  for (const name of names) {
    if (name === '') refuse(EMPTY_NAME);
    if (!VERSIONS.some((version) => version === name)) {
      refuse(`unknown TLS version ${excerpt(name)}; valid versions: ${VERSIONS.join(', ')}`);
    }
  }
  const versions = VERSIONS.filter((version) => names.includes(version));
  // Unlike Java, Node takes only a lowest and a highest version.
  const first = VERSIONS.findIndex((version) => version === versions[0]);
  const missing = VERSIONS.slice(first).find((version, index) => version !== versions[index]);
  if (missing !== undefined && versions.length > VERSIONS.indexOf(missing) - first) {
    refuse(`${missing} is missing between the others, but Node cannot skip a version`);
  }
  if (!versions.some((version) => version === 'TLSv1.2' || version === 'TLSv1.3')) {
    refuse(`Node no longer connects with ${versions.join(' or ')}; add TLSv1.2 or TLSv1.3`);
  }
  return versions;
}

/** Reads `ssl.cipher.suites`, with names from Java or OpenSSL; the result has the names from OpenSSL. */
export function parseCipherSuites(text: string): readonly string[] {
  const refuse = (reason: string): never => refuseText('ssl.cipher.suites', reason);
  // OpenSSL silently ignores unknown names if it knows at least one.
  const known = new Set(getCiphers());
  return text.split(',').map((part) => {
    const name = part.trim();
    if (name === '') refuse(EMPTY_NAME);
    const suite = opensslName(name);
    if (!known.has(suite.toLowerCase())) {
      refuse(
        `Node does not support the cipher suite ${excerpt(name)} on this machine; check its name, and whether the system's ` +
          'crypto policy turns it off',
      );
    }
    return suite;
  });
}

/** TLS 1.3 has its own suites, which no other version uses. */
export function isTls13Suite(suite: string): boolean {
  return suite.startsWith('TLS_');
}

/** For example `ECDHE-RSA-AES128-SHA256` for `TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256`. Names of TLS 1.3 are the same. */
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
