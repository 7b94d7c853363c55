import { ZookeeperError } from '../protocol/ZookeeperError';
import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';
import type { AccessEntry, AccessId, RequestedEntry } from './AccessEntry';
import { isDigestId } from './AuthIds';

/** The superuser identity, which bypasses all ACLs. */
export const SUPER: AccessId = { scheme: 'super', id: '' };

/** Throws a ZookeeperError with NO_AUTH unless the ACL grants the permission to at least one of the identities. */
export function requireAccess(
  acl: readonly AccessEntry[],
  permission: number,
  ids: readonly AccessId[],
  path: string,
): void {
  if (!isAllowed(acl, permission, ids)) throw new ZookeeperError('NO_AUTH', path);
}

export function isAllowed(
  acl: readonly AccessEntry[],
  permission: number,
  ids: readonly AccessId[],
): boolean {
  if (acl.length === 0 || ids.some(({ scheme }) => scheme === SUPER.scheme)) return true;
  return acl.some((entry) => {
    if ((entry.perms & permission) === 0) return false;
    return isAnyone(entry) || ids.some((id) => isSame(id, entry));
  });
}

/**
 * Validates an ACL that a client sent, and replaces each "auth" entry with the client's authenticated identities.
 * @throws ZookeeperError with INVALID_ACL, or with MARSHALLING_ERROR if a required part is null
 */
export function fixAccessList(
  requested: readonly RequestedEntry[] | null,
  ids: readonly AccessId[],
  release: ZookeeperRelease,
  path: string,
): readonly AccessEntry[] {
  if (requested === null && release === '3.4') {
    throw new ZookeeperError('MARSHALLING_ERROR', `no access list for ${path}`);
  }
  const entries = withoutDuplicates(requested ?? []).map((entry) => complete(entry, release, path));
  const own = ids.filter(({ scheme }) => scheme === 'digest');
  const fixed = inOrder(entries, release).flatMap((entry) => {
    if (entry.scheme !== 'auth') return isUsable(entry, release) ? [entry] : [null];
    return own.length === 0 ? [null] : own.map((id) => ({ ...id, perms: entry.perms }));
  });
  if (fixed.length === 0 || fixed.includes(null)) throw new ZookeeperError('INVALID_ACL', path);
  return fixed.filter((entry) => entry !== null);
}

function isAnyone({ scheme, id }: AccessId): boolean {
  return scheme === 'world' && id === 'anyone';
}

function isSame(id: AccessId, entry: AccessEntry): boolean {
  if (id.scheme !== entry.scheme) return false;
  return id.scheme === 'ip' ? isInRange(id.id, entry.id) : id.scheme === 'digest' && id.id === entry.id;
}

function isUsable(entry: AccessEntry, release: ZookeeperRelease): boolean {
  if (isAnyone(entry)) return true;
  if (entry.scheme === 'digest') return isDigestId(entry.id);
  if (entry.scheme !== 'ip') return false;
  return release === '3.4' ? isAddress(entry.id) : isAddressRange(entry.id);
}

/** Orders ACL entries as a real server stores them. ZooKeeper 3.4 moves the "auth" entries to the end. */
function inOrder(entries: readonly AccessEntry[], release: ZookeeperRelease): readonly AccessEntry[] {
  if (release === '3.8') return entries;
  const isOwn = ({ scheme }: AccessEntry): boolean => scheme === 'auth';
  return [...entries.filter((entry) => !isOwn(entry)), ...entries.filter(isOwn)];
}

function withoutDuplicates(requested: readonly RequestedEntry[]): readonly RequestedEntry[] {
  const isEqual = (one: RequestedEntry, other: RequestedEntry): boolean =>
    one.perms === other.perms && one.scheme === other.scheme && one.id === other.id;
  return requested.filter((entry, index) => requested.findIndex((other) => isEqual(entry, other)) === index);
}

function complete(
  { perms, scheme, id }: RequestedEntry,
  release: ZookeeperRelease,
  path: string,
): AccessEntry {
  if (scheme === null && release === '3.8') throw new ZookeeperError('INVALID_ACL', path);
  if (scheme === 'auth') return { perms, scheme, id: id ?? '' };
  if (scheme === null || id === null) {
    throw new ZookeeperError('MARSHALLING_ERROR', `an incomplete access list for ${path}`);
  }
  return { perms, scheme, id };
}

const NUMBER = /^[+-]?\d+$/;
const ADDRESS_BITS = 32;

/** Parses a dotted IPv4 address into a number. Returns null if it is invalid. */
function parseAddress(text: string): number | null {
  const parts = text.split('.');
  if (parts.length !== 4) return null;
  let address = 0;
  for (const part of parts) {
    const value = NUMBER.test(part) ? Number(part) : -1;
    if (value < 0 || value > 255) return null;
    address = address * 256 + value;
  }
  return address;
}

/** Parses an IPv4 address with an optional prefix length, such as "10.0.0.0/8". Returns null if it is invalid. */
function parseRange(text: string): { readonly address: number; readonly bits: number } | null {
  const slash = text.indexOf('/');
  const address = parseAddress(slash < 0 ? text : text.slice(0, slash));
  if (address === null) return null;
  if (slash < 0) return { address, bits: ADDRESS_BITS };
  const length = text.slice(slash + 1);
  const bits = NUMBER.test(length) ? Number(length) : -1;
  return bits < 0 || bits > ADDRESS_BITS ? null : { address, bits };
}

function isAddress(text: string): boolean {
  return parseAddress(text) !== null;
}

/** True for an address, optionally with a prefix length, such as "10.0.0.0/8". */
function isAddressRange(text: string): boolean {
  return parseRange(text) !== null;
}

function isInRange(address: string, range: string): boolean {
  const wanted = parseRange(range);
  const given = parseAddress(address);
  if (wanted === null || given === null) return false;
  const blockSize = 2 ** (ADDRESS_BITS - wanted.bits);
  return Math.floor(given / blockSize) === Math.floor(wanted.address / blockSize);
}
