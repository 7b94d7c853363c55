import { isIPv6 } from 'node:net';

import { excerpt } from '../common/excerpt';
import { hostProblem, portProblem } from '../common/hosts';
import { refuseText } from '../common/parseProblem';

export interface BootstrapServer {
  /** A host name or IP address. IPv6 addresses are stored without brackets. */
  readonly host: string;
  readonly port: number;
}

/**
 * Parses `host1:port1,[::1]:port2`. As in the Java clients, the port is required, and extra commas and a protocol
 * prefix such as `SASL_SSL://` are ignored.
 */
export function parseBootstrapServers(text: string): BootstrapServer[] {
  if (text.trim() === '') refuse('it is empty');
  // Reject a text that contains `user:password@` before any other check. The other checks quote parts of the text in
  // their error messages, which would reveal the password.
  if (text.includes('@')) {
    refuse('it contains a user name before an "@" (hidden); put the login into sasl.jaas.config');
  }
  const servers = text.split(',').map((server) => server.trim());
  const named = servers.filter((server) => server !== '');
  if (named.length === 0) refuse('it contains only commas');
  return named.map((server) => parseServer(server.replace(PROTOCOL, '')));
}

/** Whether one of the servers is written with a protocol that encrypts, such as `SASL_SSL://`. */
export function namesEncryption(text: string): boolean {
  return text.split(',').some((server) => /SSL$/i.test(PROTOCOL.exec(server.trim())?.[1] ?? ''));
}

const PROTOCOL = /^([\w.%+-]*):\/\//;

function parseServer(server: string): BootstrapServer {
  const shown = excerpt(server);
  if (/[/?#]/.test(server)) refuse(`the server ${shown} contains more than a host and a port`);
  const colon = server.lastIndexOf(':');
  if (colon === -1 || server.endsWith(']')) refuse(`the server ${shown} has no port`);
  const port = server.slice(colon + 1);
  const problem = portProblem(port, server);
  if (problem !== undefined) refuse(problem);
  return { host: parseHost(server.slice(0, colon), shown), port: Number(port) };
}

function parseHost(host: string, shown: string): string {
  if (host.startsWith('[') && host.endsWith(']')) {
    const address = host.slice(1, -1);
    if (!isIPv6(address)) refuse(`the server ${shown} has no valid IPv6 address in its brackets`);
    return address;
  }
  if (host === '') refuse(`the server ${shown} has no host name`);
  if (host.includes(':')) refuse(`the server ${shown} needs brackets around its IPv6 address`);
  const problem = hostProblem(host);
  if (problem !== undefined) refuse(problem);
  return host;
}

function refuse(reason: string): never {
  refuseText('bootstrap.servers', reason);
}
