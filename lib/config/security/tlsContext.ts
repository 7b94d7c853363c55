import { createSecureContext, type SecureContextOptions, type SecureVersion } from 'node:tls';

import type { TlsSettings } from '../../security/connectionSecurity';
import { TLS_SETTINGS } from '../settings/tlsSettings';
import { expectedText } from '../settingText';
import { keyPair } from './keyStore';
import { opensslReason } from './pem';
import { addProblem, isForBrokers, type SecurityInput } from './securityInput';
import type { KeyPair } from './storeFile';
import { isTls13Suite, parseCipherSuites, parseTlsVersions } from './tlsProtocol';
import { trustedCertificates } from './trustStore';

/** The TLS settings for a protocol that uses TLS; undefined if a problem was reported, here or before. */
export function tlsSettings(input: SecurityInput): TlsSettings | undefined {
  const before = input.problems.length;
  const trusted = trustedCertificates(input);
  const { others = [], ...own }: Partial<KeyPair> = keyPair(input) ?? {};
  const protocol = versionsAndCiphers(input);
  const identification = input.valueOf('ssl.endpoint.identification.algorithm');
  if (input.problems.length > before || !protocol || identification === undefined) return undefined;
  const context = secureContext(input, own, { ...protocol, ...(trusted && trustOnly(trusted)) });
  if (!context) return undefined;
  if (!trusted && isForBrokers(input) && input.valueOf('ssl.keystore.type') === 'PKCS12')
    alsoTrust(context, others);
  return { context, checkHostName: identification === 'https' };
}

/** What Node does with the issuers in a PKCS12 file. The option `ca` would replace its own certificates instead. */
function alsoTrust(context: TlsSettings['context'], certificates: readonly string[]): void {
  const native = context.context as { addCACert(pem: string): void };
  for (const certificate of certificates) native.addCACert(certificate);
}

function trustOnly(trusted: readonly string[]): SecureContextOptions {
  // As in Java, each certificate is trusted directly, even an intermediate one. Node before 20.18 ignores this option and
  // requires the root certificate.
  return { ca: [...trusted], allowPartialTrustChain: true };
}

/** Each file has been checked before. OpenSSL may still refuse them, for example because a key is too weak. */
function secureContext(
  input: SecurityInput,
  own: SecureContextOptions,
  options: SecureContextOptions,
): TlsSettings['context'] | undefined {
  let isKeyAccepted = false;
  try {
    createSecureContext({ ...own, ca: [] });
    isKeyAccepted = true;
    return createSecureContext({ ...own, ...options });
  } catch (error) {
    const [file, inline, store, expected] = isKeyAccepted
      ? (['ssl.truststore.location', 'ssl.truststore.certificates', 'trust store', 'certificates'] as const)
      : (['ssl.keystore.location', 'ssl.keystore.key', 'key store', 'a key and a certificate'] as const);
    const subject = input.isGiven(inline) ? inline : file;
    addProblem(
      input,
      subject,
      `OpenSSL refused the ${store} (${opensslReason(error)})`,
      `${expected} that OpenSSL accepts`,
    );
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
    const wrong = `it contains no suite for the versions in ${input.nameOf('ssl.enabled.protocols')}, ${enabled.join(', ')}`;
    addProblem(input, 'ssl.cipher.suites', wrong, expectedText(TLS_SETTINGS['ssl.cipher.suites']));
    return undefined;
  }
  return { minVersion, maxVersion, ...(suites && { ciphers: suites.join(':') }) };
}

function fits(suite: string, version: SecureVersion): boolean {
  return isTls13Suite(suite) === (version === 'TLSv1.3');
}
