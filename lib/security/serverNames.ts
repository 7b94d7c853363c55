import { isIP } from 'node:net';
import type { PeerCertificate } from 'node:tls';

const LABEL = /^[a-z\d]([a-z\d-]{0,61}[a-z\d])?$/i;

/**
 * The name to send in the handshake (SNI); empty for none. Java's servers abort the handshake if it is not a legal host
 * name, as with an underscore or a final dot. Unlike Java, we also send a name without a dot: proxies may route by it.
 */
export function serverName(host: string): string {
  const name = host.replace(/\.$/, '');
  return isIP(name) === 0 && name.split('.').every((label) => LABEL.test(label)) ? name : '';
}

/**
 * Whether a wildcard matches that Node refuses, but Java accepts from a private authority: one before a single label, as in
 * `*.kafka`, or in a label other than the first. It never matches a dot, and never the last label.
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
  // Node quotes a name with unusual characters, and the list cannot be split safely then.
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
