import { X509Certificate } from 'node:crypto';

import { Asn1 } from './Asn1';

/** The latest possible expiry time in each of the two time formats of X.509: UTCTime and GeneralizedTime. */
const LATEST_TIMES = ['491231235959Z', '99991231235959Z'];

/**
 * Returns a copy of a trusted CA certificate with its expiry date moved to the far future. This makes Node accept an
 * expired CA certificate, as Java does.
 *
 * Java uses only the name and key of a trusted certificate, and ignores its dates (RFC 5280, section 6.1.1). OpenSSL
 * checks the dates, and Node cannot disable that check for trusted certificates alone. Changing the date invalidates
 * the copy's signature. That does no harm, because the signature of a trusted certificate is never verified.
 */
export function withoutExpiry(issuer: X509Certificate): X509Certificate {
  const der = Buffer.from(issuer.raw);
  try {
    // The validity period is the fifth field, after the version, serial number, algorithm and issuer.
    const notAfter = Asn1.read(der).item(0).item(4).item(1).encoded;
    const latest = LATEST_TIMES.find((time) => time.length === notAfter.length - 2);
    if (latest !== undefined) notAfter.write(latest, 2, 'latin1');
    return new X509Certificate(der);
  } catch {
    // Return a certificate with an unexpected structure unchanged, so that the rest of its trust store stays usable.
    return issuer;
  }
}
