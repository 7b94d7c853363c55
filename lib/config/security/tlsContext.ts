import {
  createSecureContext,
  type SecureContext,
  type SecureContextOptions,
  type SecureVersion,
} from 'node:tls';

import { excerpt } from '../../common/excerpt';
import type { TlsSettings } from '../../security/connectionSecurity';
import { TlsContexts } from '../../security/TlsContexts';
import { TLS_SETTINGS } from '../settings/tlsSettings';
import { expectedText } from '../settingText';
import { keyPairs } from './keyStore';
import { opensslReason } from './pem';
import { addProblem, isForBrokers, type SecurityInput } from './securityInput';
import type { KeyPair } from './storeFile';
import { StoreRenewal, type LoadedStores } from './storeRenewal';
import { isTls13Suite, parseCipherSuites, parseTlsVersions } from './tlsProtocol';
import { trustedCertificates } from './trustStore';

/**
 * Builds the TLS settings from the key store and the trust store. Returns undefined if an invalid setting or store
 * prevents that. The reason is then in `input.problems`.
 */
export function tlsSettings(input: SecurityInput): TlsSettings | undefined {
  const stores = new StoreRenewal(input, loadStores);
  const contexts = stores.first();
  const identification = input.valueOf('ssl.endpoint.identification.algorithm');
  if (!contexts || identification === undefined) return undefined;
  return {
    contexts: new TlsContexts(contexts, () => stores.renewed()),
    checkHostName: identification === 'https',
    hasTrustStore: input.isGiven('ssl.truststore.location') || input.isGiven('ssl.truststore.certificates'),
  };
}

function loadStores(input: SecurityInput): LoadedStores | undefined {
  const before = input.problems.length;
  const trusted = trustedCertificates(input);
  const [first = {}, ...spare] = keyPairs(input);
  const protocol = versionsAndCiphers(input);
  if (input.problems.length > before || !protocol) return undefined;
  const contextWith = (
    reportTo: SecurityInput,
    { others = [], ...own }: Partial<KeyPair>,
  ): SecureContext | undefined => {
    const context = secureContext(reportTo, own, { ...protocol, ...(trusted && trustOnly(trusted.texts)) });
    if (context && !trusted && isForBrokers(input) && input.valueOf('ssl.keystore.type') === 'PKCS12')
      alsoTrust(context, others);
    return context;
  };
  const context = contextWith(input, first);
  if (!context) return undefined;
  const more = spare.flatMap((pair) => contextWith({ ...input, problems: [] }, pair) ?? []);
  return { contexts: [context, ...more], validUntil: trusted?.validUntil ?? Infinity };
}

/**
 * Trusts these certificates in addition to Node's default CAs, as Node itself does for the issuers in a PKCS12 file.
 * The `ca` option cannot be used, because it would replace the defaults.
 */
function alsoTrust(context: SecureContext, certificates: readonly string[]): void {
  const native = context.context as { addCACert(pem: string): void };
  for (const certificate of certificates) native.addCACert(certificate);
}

function trustOnly(trusted: readonly string[]): SecureContextOptions {
  // `allowPartialTrustChain` makes an intermediate CA certificate sufficient for trust, as it is in Java. Node before
  // 20.18 ignores this option and requires the root certificate.
  return { ca: [...trusted], allowPartialTrustChain: true };
}

/**
 * Creates the TLS context, and reports which store is at fault if that fails. The stores have already been validated,
 * but OpenSSL may still reject them, for example because a key is too weak.
 */
function secureContext(
  input: SecurityInput,
  own: SecureContextOptions,
  options: SecureContextOptions,
): SecureContext | undefined {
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

/**
 * Returns Node's options for the TLS versions and cipher suites. If the user's `ssl.cipher.suites` has no suite for
 * some TLS version, that version is disabled, as in Java. Otherwise, given a list of only TLS 1.2 suites, Node would
 * still use TLS 1.3 with its default suites.
 */
function versionsAndCiphers(input: SecurityInput): SecureContextOptions | undefined {
  const versionsText = input.valueOf('ssl.enabled.protocols');
  const suitesText = input.valueOf('ssl.cipher.suites');
  if (versionsText === undefined || (suitesText === undefined && input.isGiven('ssl.cipher.suites')))
    return undefined;
  const enabled = parseTlsVersions(versionsText);
  const { suites, unsupported = [] } = suitesText === undefined ? {} : parseCipherSuites(suitesText);
  if (unsupported.length > 0) {
    input.warnings.push(
      `${input.nameOf('ssl.cipher.suites')}: Node does not support ${excerpt(unsupported.join(', '))} on this machine, so only the other suites are used.`,
    );
  }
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
