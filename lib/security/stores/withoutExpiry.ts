import { X509Certificate } from 'node:crypto';

import { Asn1 } from './Asn1';

/** The latest times in the two formats of a certificate. */
const LATEST_TIMES = ['491231235959Z', '99991231235959Z'];

/**
 * A copy of a trusted issuer's certificate that does not expire. To Java, such a certificate is only a name and a key
 * (RFC 5280, section 6.1.1). OpenSSL also checks its dates, and Node cannot turn that off for it alone. The copy's own
 * signature is wrong, but that of a trusted certificate is never checked.
 */
export function withoutExpiry(issuer: X509Certificate): X509Certificate {
  const der = Buffer.from(issuer.raw);
  try {
    // After the version, the serial number, the algorithm and the issuer.
    const notAfter = Asn1.read(der).item(0).item(4).item(1).encoded;
    const latest = LATEST_TIMES.find((time) => time.length === notAfter.length - 2);
    if (latest !== undefined) notAfter.write(latest, 2, 'latin1');
    return new X509Certificate(der);
  } catch {
    // An irregular certificate stays expired, and must not make the others in its store unusable.
    return issuer;
  }
}
