import dns, { type LookupAddress } from 'node:dns';
import type { TcpNetConnectOpts } from 'node:net';
import { isIP } from 'node:net';

import { excerpt } from './excerpt';

/**
 * All addresses of a host. Empty if the host is an address itself or the look-up fails; then the connection reports the
 * error.
 */
export function addressesOf(host: string): Promise<readonly LookupAddress[]> {
  if (isIP(host) !== 0) return Promise.resolve([]);
  return new Promise((resolve) => {
    dns.lookup(host, { all: true }, (error, found) => resolve(error ? [] : found));
  });
}

/** Options for `net.connect`, in addition to host and port. */
export type AddressAttempts = Pick<TcpNetConnectOpts, 'lookup' | 'autoSelectFamilyAttemptTimeout'>;

/**
 * Divides the time for a connection among the addresses of a host. By default, Node tries them one after the other and
 * gives each address except the last only 250 ms. Then a host with an IPv4 and an IPv6 address is unreachable if a
 * connection takes longer.
 */
export async function addressAttempts(host: string, limitMs: number): Promise<AddressAttempts> {
  const addresses = await addressesOf(host);
  if (addresses.length < 2) return {};
  return {
    lookup: (_host, _options, callback) => callback(null, [...addresses]),
    autoSelectFamilyAttemptTimeout: Math.max(1, Math.floor(limitMs / addresses.length)),
  };
}

/** What is wrong with a host name in a list of servers; undefined if it is valid. */
export function hostProblem(host: string): string | undefined {
  if (/^[a-zA-Z0-9._-]+$/.test(host)) return undefined;
  return `${excerpt(host)} contains a character that is not allowed in a host name; separate servers with commas`;
}

/** What is wrong with the port of a server; undefined if it is valid. */
export function portProblem(port: string, server: string): string | undefined {
  if (/^[0-9]{1,5}$/.test(port) && Number(port) >= 1 && Number(port) <= 65_535) return undefined;
  return `the server ${excerpt(server)} has the port ${excerpt(port)}, which must be a number from 1 to 65535`;
}
