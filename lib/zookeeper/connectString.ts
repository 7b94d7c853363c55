import { isIPv6 } from 'node:net';

import { excerpt } from '../common/excerpt';
import { hostProblem, portProblem } from '../common/hosts';
import { refuseText } from '../common/parseProblem';
import { illegalPathCharacter } from './paths';

export interface ZooKeeperServer {
  /** The host name or IP address. An IPv6 address has no brackets. */
  readonly host: string;
  readonly port: number;
}

export interface ConnectString {
  readonly servers: readonly ZooKeeperServer[];
  /** The chroot path, which starts with a slash and does not end with one. Empty if there is no chroot. */
  readonly chroot: string;
  /** The comma-separated servers without the chroot, such as `h1:2181,h2:2181`. */
  readonly hosts: string;
}

const DEFAULT_PORT = 2181;

/**
 * Parses a connect string such as `host1:port1,[::1]:port2/chroot`. Only strings that pass this function are given to
 * node-zookeeper-client, because that library's parser is unreliable. It keeps spaces in host names, fails on a
 * trailing slash, and reads `h1/a,h2/a` as the chroot `/a,h2/a`.
 */
export function parseConnectString(text: string): ConnectString {
  const trimmed = text.trim();
  if (trimmed.includes('@')) assertNoUser(trimmed);
  return parse(trimmed);
}

/** Formats a server as `host:port`, with brackets around an IPv6 address. */
export function serverText({ host, port }: ZooKeeperServer): string {
  return `${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

/**
 * Throws if the connect string may contain credentials before an "@". This check runs first, because other error
 * messages quote parts of the string and could reveal a password. An "@" inside the chroot is allowed.
 */
function assertNoUser(trimmed: string): void {
  const beforeSlash = trimmed.replace(/^\w*:\/\//, '').split('/', 1)[0] ?? '';
  if (beforeSlash.includes('@')) {
    refuse('it has a user before an "@" (hidden); set credentials in zookeeper.auth instead');
  }
  try {
    parse(trimmed);
  } catch {
    refuse(
      'the reason is hidden, because there may be a user and a password before the "@": set these in zookeeper.auth ' +
        'instead; a chroot may contain "@", but must appear only once, after the last server',
    );
  }
}

function parse(trimmed: string): ConnectString {
  if (trimmed === '') refuse('it is empty');
  if (trimmed.includes('://')) refuse('it must not have a scheme such as "zk://"');
  const slash = trimmed.indexOf('/');
  const serverList = slash === -1 ? trimmed : trimmed.slice(0, slash);
  const path = slash === -1 ? '' : trimmed.slice(slash);
  // First check for the mistake of giving each server its own chroot, as in `h1/a,h2/a`. The later checks would reject
  // such a string with a misleading message.
  if (path.includes(',')) refuseRepeatedChroot(serverList, path);
  const servers = serverList.split(',').map((server) => parseServer(server.trim()));
  return {
    servers,
    chroot: parseChroot(path),
    hosts: servers.map(serverText).join(','),
  };
}

function parseServer(server: string): ZooKeeperServer {
  if (server === '') refuse('a server is missing before, between or after the commas');
  const [host, port] = /[[\]]|:.*:/.test(server) ? splitIPv6Server(server) : splitServer(server);
  if (port === undefined) return { host, port: DEFAULT_PORT };
  const problem = portProblem(port, server);
  if (problem !== undefined) refuse(problem);
  return { host, port: Number(port) };
}

function splitServer(server: string): [host: string, port: string | undefined] {
  const [host = '', port] = server.split(':').map((part) => part.trim());
  if (host === '') refuse(`the server ${excerpt(server)} has no host name`);
  const problem = hostProblem(host);
  if (problem !== undefined) refuse(problem);
  return [host, port];
}

/**
 * Splits `[address]:port`. The brackets are required, because a port could not be told from the end of the address
 * otherwise.
 */
function splitIPv6Server(server: string): [host: string, port: string | undefined] {
  const [, host = '', port] = /^\[([^\]]*)\](?::(.*))?$/.exec(server) ?? [];
  if (!isIPv6(host))
    refuse(
      `the server ${excerpt(server)} is neither host:port nor an IPv6 address in brackets, such as "[::1]:2181"`,
    );
  return [host, port];
}

function parseChroot(path: string): string {
  const chroot = path.endsWith('/') ? path.slice(0, -1) : path;
  if (chroot === '') return '';
  const shown = excerpt(path);
  if (illegalPathCharacter(chroot) !== undefined) {
    refuse(`the chroot ${shown} contains a character that ZooKeeper does not allow in a path`);
  }
  const names = chroot.slice(1).split('/');
  if (names.includes('')) refuse(`the chroot ${shown} has two slashes in a row`);
  if (names.some((name) => name === '.' || name === '..')) {
    refuse(`the chroot ${shown} contains "." or ".."; ZooKeeper paths are absolute`);
  }
  return chroot;
}

function refuseRepeatedChroot(firstServers: string, path: string): never {
  const [chroot = '', ...others] = path.split(',').map((part) => part.trim());
  const servers = [firstServers, ...others.map((other) => other.split('/', 1)[0] ?? '')];
  const right = `${servers.join(',')}${chroot}`;
  refuse(`the chroot must appear only once, after the last server: ${excerpt(right)}`);
}

function refuse(reason: string): never {
  refuseText('zookeeper.connect', reason);
}
