import { excerpt } from './excerpt';

/**
 * Validates a host name from a list of servers. Returns a description of the problem, or undefined if the name is
 * valid.
 */
export function hostProblem(host: string): string | undefined {
  if (/^[a-zA-Z0-9._-]+$/.test(host)) return undefined;
  return `${excerpt(host)} contains a character that is not allowed in a host name; separate servers with commas`;
}

/** Validates the port of a server. Returns a description of the problem, or undefined if the port is valid. */
export function portProblem(port: string, server: string): string | undefined {
  if (/^[0-9]{1,5}$/.test(port) && Number(port) >= 1 && Number(port) <= 65_535) return undefined;
  return `the server ${excerpt(server)} has the port ${excerpt(port)}, which must be a number from 1 to 65535`;
}
