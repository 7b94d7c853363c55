import { ZookeeperError } from '../protocol/ZookeeperError';
import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';

/**
 * Returns the path of a znode's parent. As on real servers, the result is "" rather than "/" for a child of the root.
 */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')));
}

export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/**
 * Returns the parent of a path. Throws a ZookeeperError with BAD_ARGUMENTS if the path has no slash or contains a NUL
 * character.
 */
export function requireParent(path: string): string {
  if (!path.includes('/') || path.includes('\0')) throw new ZookeeperError('BAD_ARGUMENTS', path);
  return parentOf(path);
}

/**
 * Validates and returns the path of an existing znode that a request writes to. ZooKeeper 3.8 validates the path fully,
 * whereas 3.4 accepts any path except null.
 */
export function requireChangeable(path: string | null, release: ZookeeperRelease): string {
  if (release === '3.8') {
    if (path === null) throw new ZookeeperError('BAD_ARGUMENTS', 'no path');
    requireValid(path, release);
  }
  if (path === null) throw new ZookeeperError('MARSHALLING_ERROR', 'no path');
  return path;
}

/** Throws a ZookeeperError with BAD_ARGUMENTS unless the path is a valid znode path. */
export function requireValid(path: string, release: ZookeeperRelease): void {
  if (!isValid(path, release)) throw new ZookeeperError('BAD_ARGUMENTS', path);
}

function isValid(path: string, release: ZookeeperRelease): boolean {
  if (path === '/') return true;
  if (!path.startsWith('/') || path.endsWith('/')) return false;
  const names = path.slice(1).split('/');
  if (names.some((name) => name === '' || name === '.' || name === '..')) return false;
  return !FORBIDDEN[release].test(path);
}

/**
 * The characters that each ZooKeeper release forbids in a path. The patterns differ only at the ends of the character
 * ranges: 3.8 forbids the first and last character of each range, whereas 3.4 allows them. Both releases forbid NUL.
 */
const FORBIDDEN: Readonly<Record<ZookeeperRelease, RegExp>> = {
  // eslint-disable-next-line no-control-regex -- the pattern is meant to match control characters
  '3.4': /[\0-\x1e\x80-\x9e\ud801-\uf8fe\ufff1-\ufffe]/,
  // eslint-disable-next-line no-control-regex -- the pattern is meant to match control characters
  '3.8': /[\0-\x1f\x7f-\x9f\ud800-\uf8ff\ufff0-\uffff]/,
};
