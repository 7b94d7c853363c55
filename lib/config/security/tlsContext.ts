import { createSecureContext, type SecureContextOptions, type SecureVersion } from 'node:tls';
import type { TlsSettings } from '../../kafka/brokerSecurity';
import { expectedText } from '../settingText';
import { TLS_SETTINGS } from '../settings/securitySettings';
import { keyPair } from './keyStore';
import { opensslReason } from './pem';
import { addFault, type SecurityInput, type SecurityKey } from './securityInput';
import type { KeyPair } from './storeFile';
import { isOfTls13, parseCipherSuites, parseTlsVersions } from './tlsProtocol';
import { trustedCertificates } from './trustStore';

/** The TLS settings for a protocol that uses TLS; undefined if a fault was reported, here or before. */
export function tlsSettings(all: SecurityInput, prefix: '' | 'zookeeper.' = ''): TlsSettings | undefined {
  const full = <K extends SecurityKey>(name: K): K => `${prefix}${name}` as K;
  const input: SecurityInput = {
    isGiven: (name) => all.isGiven(full(name)),
    valueOf: (name) => all.valueOf(full(name)),
    hintFor: (name) => all.hintFor(full(name)),
    faults: [],
    warnings: [],
  };
  const settings = readTlsSettings(input);
  const withFullNames = (text: string): string => text.replace(/(?<=^| )ssl\./g, `${prefix}ssl.`);
  all.faults.push(...input.faults.map(withFullNames));
  all.warnings.push(...input.warnings.map(withFullNames));
  return settings;
}

function readTlsSettings(input: SecurityInput): TlsSettings | undefined {
  const before = input.faults.length;
  const trusted = trustedCertificates(input);
  const own = keyPair(input) ?? {};
  const protocol = versionsAndCiphers(input);
  const identification = input.valueOf('ssl.endpoint.identification.algorithm');
  if (input.faults.length > before || !protocol || identification === undefined) return undefined;
  const context = secureContext(input, own, { ...protocol, ...(trusted && trustOnly(trusted)) });
  return context && { context, checkHostName: identification === 'https' };
}

function trustOnly(trusted: readonly string[]): SecureContextOptions {
  // As in Java, each certificate is trusted directly, even an intermediate one. Node before 20.18 ignores this option and
  // requires the root certificate.
  return { ca: [...trusted], allowPartialTrustChain: true };
}

/** Each file has been checked before. OpenSSL may still refuse them, for example because a key is too weak. */
function secureContext(
  input: SecurityInput,
  own: KeyPair,
  options: SecureContextOptions,
): TlsSettings['context'] | undefined {
  let subject: 'ssl.keystore.type' | 'ssl.truststore.type' = 'ssl.keystore.type';
  try {
    createSecureContext({ ...own, ca: [] });
    subject = 'ssl.truststore.type';
    return createSecureContext({ ...own, ...options });
  } catch (error) {
    const [store, expected] =
      subject === 'ssl.keystore.type'
        ? ['key store', 'a key and a certificate that OpenSSL accepts']
        : ['trust store', 'certificates that OpenSSL accepts'];
    addFault(input, subject, `OpenSSL refused the ${store} (${opensslReason(error)})`, expected);
    return undefined;
  }
}

/** A version without a suite is left out, as in Java: Node would add the suites of TLS 1.3 to a list without any. */
function versionsAndCiphers(input: SecurityInput): SecureContextOptions | undefined {
  const versionsText = input.valueOf('ssl.enabled.protocols');
  const suitesText = input.valueOf('ssl.cipher.suites');
  if (versionsText === undefined || (suitesText === undefined && input.isGiven('ssl.cipher.suites')))
    return undefined;
  const enabled = parseTlsVersions(versionsText);
  const suites = suitesText === undefined ? undefined : parseCipherSuites(suitesText);
  const versions = enabled.filter((version) => !suites || suites.some((suite) => fits(suite, version)));
  const [minVersion, maxVersion] = [versions[0], versions.at(-1)];
  if (minVersion === undefined || maxVersion === undefined) {
    const wrong = `it contains no suite for the versions in ssl.enabled.protocols, ${enabled.join(', ')}`;
    addFault(input, 'ssl.cipher.suites', wrong, expectedText(TLS_SETTINGS['ssl.cipher.suites']));
    return undefined;
  }
  return { minVersion, maxVersion, ...(suites && { ciphers: suites.join(':') }) };
}

function fits(suite: string, version: SecureVersion): boolean {
  return isOfTls13(suite) === (version === 'TLSv1.3');
}
