import { ZookeeperError } from '../protocol/ZookeeperError';
import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';

/** "" for children of the root, as in real servers. */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')));
}

export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** Checks a path before its parent is known, and returns the parent's path. */
export function requireParent(path: string): string {
  if (!path.includes('/') || path.includes('\0')) throw new ZookeeperError('BAD_ARGUMENTS', path);
  return parentOf(path);
}

/** Checks the path of a node that a request changes. 3.8 checks it first; 3.4 accepts any path, but fails for null. */
export function requireChangeable(path: string | null, release: ZookeeperRelease): string {
  if (release === '3.8') {
    if (path === null) throw new ZookeeperError('BAD_ARGUMENTS', 'no path');
    requireValid(path, release);
  }
  if (path === null) throw new ZookeeperError('MARSHALLING_ERROR', 'no path');
  return path;
}

/** @throws BAD_ARGUMENTS */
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

/** 3.4 does not include the limits of its ranges, except for NUL. */
const FORBIDDEN: Readonly<Record<ZookeeperRelease, RegExp>> = {
  // eslint-disable-next-line no-control-regex -- control characters are what it is about
  '3.4': /[\0-\x1e\x80-\x9e\ud801-\uf8fe\ufff1-\ufffe]/,
  // eslint-disable-next-line no-control-regex -- control characters are what it is about
  '3.8': /[\0-\x1f\x7f-\x9f\ud800-\uf8ff\ufff0-\uffff]/,
};
