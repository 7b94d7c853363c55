import type { X509Certificate } from 'node:crypto';

import { hiddenValue } from '../../common/shownValue';
import { withoutExpiry } from '../../security/stores/withoutExpiry';
import { openStore } from './openStore';
import { certificatesOf, shownSubject, type Certificates } from './pem';
import { addProblem, isRefused, warnNoEffect, type SecurityInput } from './securityInput';
import { addFileProblem, readStoreFile } from './storeFile';

export interface Trusted {
  /** Each certificate as a PEM text. */
  readonly texts: readonly string[];
  /** When the next of the CA certificates in `texts` expires, in milliseconds since the Unix epoch. */
  readonly validUntil: number;
}

/**
 * Returns the certificates of the trust store. Returns undefined if there is no trust store (Node's default CAs then
 * apply), or if a problem was reported.
 */
export function trustedCertificates(input: SecurityInput): Trusted | undefined {
  const found = givenCertificates(input);
  if (!found) return undefined;
  const now = Date.now();
  const endOf = (issuer: X509Certificate): number => Date.parse(issuer.validTo);
  const issuers = found.certificates.filter(({ ca }) => ca);
  const expired = issuers.filter((issuer) => endOf(issuer) < now);
  const [first] = expired;
  if (first) {
    const name = input.isGiven('ssl.truststore.location')
      ? 'ssl.truststore.location'
      : 'ssl.truststore.certificates';
    const others = expired.length > 1 ? ` and ${expired.length - 1} more` : '';
    input.warnings.push(
      `${input.nameOf(name)} contains an expired certificate: ${shownSubject(first)}${others}. As in Java, it is still trusted as an issuer.`,
    );
  }
  return {
    texts: [...found.texts, ...expired.map((issuer) => String(withoutExpiry(issuer)))],
    validUntil: Math.min(...issuers.map(endOf).filter((end) => end >= now)),
  };
}

function givenCertificates(input: SecurityInput): Certificates | undefined {
  const inline = input.valueOf('ssl.truststore.certificates');
  if (input.isGiven('ssl.truststore.certificates') && input.isGiven('ssl.truststore.location')) {
    const wrong = 'ssl.truststore.location is given, too';
    addProblem(input, 'ssl.truststore.certificates', wrong, 'only one of them');
    return undefined;
  }
  // An unsupported `ssl.truststore.type` has already been reported, so do not try to read the store.
  if (isRefused(input, 'ssl.truststore.type')) return undefined;
  if (input.isGiven('ssl.truststore.location')) return fromFile(input);
  warnUnusedPassword(input, inline === undefined ? 'there is no trust store' : undefined);
  return inline === undefined ? undefined : fromText(input, inline);
}

function fromText(input: SecurityInput, text: string): Certificates | undefined {
  const found = certificatesOf(text);
  if ('texts' in found) return found;
  const wrong = `got ${hiddenValue(text)}: ${found.wrong}`;
  addProblem(input, 'ssl.truststore.certificates', wrong, 'PEM text with certificates');
  return undefined;
}

function fromFile(input: SecurityInput): Certificates | undefined {
  const file = readStoreFile(input, 'truststore');
  if (!file) return undefined;
  if (file.kind === 'PEM') {
    warnUnusedPassword(input);
    const found = certificatesOf(file.content.toString('utf8'));
    if ('texts' in found) return found;
    addFileProblem(input, file, found.wrong);
    return undefined;
  }
  const trusted = openStore(input, file)?.trusted;
  if (trusted?.length !== 0) return trusted && { certificates: trusted, texts: trusted.map(String) };
  addFileProblem(input, file, 'it contains no trusted certificate');
  return undefined;
}

function warnUnusedPassword(input: SecurityInput, why = 'a PEM trust store has no password'): void {
  if (input.isGiven('ssl.truststore.password')) warnNoEffect(input, ['ssl.truststore.password'], why);
}
