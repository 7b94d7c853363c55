import { getCiphers } from 'node:tls';

import {
  opensslName,
  parseCipherSuites,
  parseTlsVersions,
} from '../../../../lib/config/security/tlsProtocol';
import { connectorErrorOf } from '../../../support/connectorErrorOf';

describe('ssl.enabled.protocols', () => {
  it.each([
    ['TLSv1.2', ['TLSv1.2']],
    ['TLSv1.3', ['TLSv1.3']],
    ['TLSv1.3, TLSv1.2,TLSv1.2', ['TLSv1.2', 'TLSv1.3']],
    ['TLSv1.2,TLSv1.1,TLSv1', ['TLSv1', 'TLSv1.1', 'TLSv1.2']],
    ['SSLv3,TLSv1,TLSv1.2', ['TLSv1.2']],
    ['TLSv1.3,TLSv1.1', ['TLSv1.3']],
  ])('accepts %j', (text, versions) => {
    expect(parseTlsVersions(text)).toEqual(versions);
  });

  it.each([
    ['', 'a name is missing'],
    ['TLSv1.2,', 'a name is missing'],
    ['SSLv3', 'Node no longer connects with SSLv3;'],
    ['SSLv2', 'unknown TLS version "SSLv2"; valid versions: TLSv1, TLSv1.1, TLSv1.2, TLSv1.3'],
    ['tlsv1.2', 'unknown TLS version "tlsv1.2"'],
    ['TLSv1.1', 'Node no longer connects with TLSv1.1;'],
    ['TLSv1,TLSv1.1', 'Node no longer connects with TLSv1 or TLSv1.1;'],
  ])('refuses %j', (text, why) => {
    expect(connectorErrorOf(() => parseTlsVersions(text)).context.faults).toEqual([
      expect.stringContaining(why),
    ]);
  });
});

/** A TLS 1.2 suite that this machine supports. Its crypto policy may turn off any particular one. */
const OFFERED = (getCiphers().find((name) => !name.startsWith('tls_')) ?? '').toUpperCase();

describe('ssl.cipher.suites', () => {
  it.each([
    ['TLS_AES_128_GCM_SHA256', 'TLS_AES_128_GCM_SHA256'],
    ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256', 'ECDHE-RSA-AES128-GCM-SHA256'],
    ['TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384', 'ECDHE-ECDSA-AES256-SHA384'],
    ['TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-RSA-CHACHA20-POLY1305'],
    ['TLS_DHE_RSA_WITH_AES_256_CBC_SHA', 'DHE-RSA-AES256-SHA'],
    ['TLS_RSA_WITH_AES_128_CBC_SHA256', 'AES128-SHA256'],
    ['TLS_RSA_WITH_AES_256_GCM_SHA384', 'AES256-GCM-SHA384'],
    ['ecdhe-rsa-aes256-gcm-sha384', 'ECDHE-RSA-AES256-GCM-SHA384'],
  ])('accepts names from Java and OpenSSL: %s is %s', (name, suite) => {
    expect(opensslName(name)).toBe(suite);
  });

  it('accepts all suites that this machine supports', () => {
    const suites = getCiphers().map((name) => name.toUpperCase());
    expect(parseCipherSuites(suites.join(' , ')).suites).toEqual(suites);
    expect(parseCipherSuites(OFFERED.toLowerCase()).suites).toEqual([OFFERED]);
  });

  it.each([
    ['', 'a name is missing'],
    [`${OFFERED},,${OFFERED}`, 'a name is missing'],
    ['NOPE', 'Node does not support the cipher suite "NOPE" on this machine'],
    ['NOPE', "whether the system's crypto policy turns it off"],
    ['TLS_RSA_WITH_RC4_128_MD5', 'does not support the cipher suite "TLS_RSA_WITH_RC4_128_MD5"'],
    ['DEFAULT@SECLEVEL=0', 'does not support the cipher suite'],
    [`${OFFERED}:${OFFERED}`, 'does not support the cipher suite'],
  ])('refuses %j', (text, why) => {
    expect(connectorErrorOf(() => parseCipherSuites(text)).context.faults).toEqual([
      expect.stringContaining(why),
    ]);
  });
});
