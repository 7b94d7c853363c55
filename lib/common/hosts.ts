import { excerpt } from './excerpt';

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
