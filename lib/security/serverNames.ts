import { isIP } from 'node:net';
import type { PeerCertificate } from 'node:tls';

const LABEL = /^[a-z\d]([a-z\d-]{0,61}[a-z\d])?$/i;

/**
 * Returns the server name to send in the TLS handshake (SNI), or an empty string to send none.
 *
 * Java servers abort the handshake if the name is not a legal host name. So a trailing dot is removed, and a name with
 * an illegal character, such as an underscore, is not sent. Unlike the Java client, this client also sends names
 * without a dot, because proxies may need them for routing.
 */
export function serverName(host: string): string {
  const name = host.replace(/\.$/, '');
  return isIP(name) === 0 && name.split('.').every((label) => LABEL.test(label)) ? name : '';
}

/**
 * Returns true if the certificate matches the host under the looser wildcard rules that Java applies to private
 * certificate authorities. Unlike Node, Java accepts a wildcard followed by only one label (`*.kafka`), and a wildcard
 * in a label other than the first. A wildcard never matches a dot or the last label.
 */
export function matchesPrivateWildcard(host: string, certificate: PeerCertificate): boolean {
  const labels = labelsOf(host);
  if (isIP(labels.join('.')) !== 0) return false;
  return dnsNamesOf(certificate).some((name) => {
    const patterns = labelsOf(name);
    return (
      patterns.length === labels.length &&
      patterns.at(-1) === labels.at(-1) &&
      labels.every((label, index) => matchesLabel(label, patterns[index] ?? ''))
    );
  });
}

function dnsNamesOf({ subjectaltname = '', subject }: Partial<PeerCertificate>): string[] {
  // Node lists the certificate's names in one comma-separated string, and quotes any name with unusual characters. A
  // list with quotes cannot be split safely, so treat the certificate as having no names.
  if (subjectaltname.includes('"')) return [];
  const names = subjectaltname.split(', ').flatMap((name) => (name.startsWith('DNS:') ? name.slice(4) : []));
  return names.length > 0 ? names : [subject?.CN ?? []].flat();
}

function labelsOf(name: string): string[] {
  return name.replace(/\.$/, '').toLowerCase().split('.');
}

function matchesLabel(label: string, pattern: string): boolean {
  const [start = '', end, ...more] = pattern.split('*');
  if (end === undefined || more.length > 0) return label === pattern;
  return label.startsWith(start) && label.slice(start.length).endsWith(end);
}
