import { createHash } from 'node:crypto';

import { HashOrder, javaHash } from '../../util/HashOrder';
import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';
import type { AccessId } from './AccessEntry';

/** The initial bucket count of the Java hash map in which ZooKeeper 3.8 keeps a connection's identities. */
const CAPACITY = 16;
const SEPARATOR = '\0';

/** The identities that a client has authenticated as on one connection. They always include the client's IP address. */
export class AuthIds {
  readonly #release: ZookeeperRelease;
  readonly #ids = new Map<string, AccessId>();
  readonly #order = new HashOrder(CAPACITY, hashOfId);

  constructor(release: ZookeeperRelease, address: string) {
    this.#release = release;
    this.add({ scheme: 'ip', id: address });
  }

  add(id: AccessId): void {
    const key = `${id.scheme}${SEPARATOR}${id.id}`;
    if (this.#ids.has(key)) return;
    this.#ids.set(key, id);
    this.#order.add(key);
  }

  /**
   * Returns the identities in the order in which a real server would: insertion order in 3.4, and hash order in 3.8.
   */
  list(): readonly AccessId[] {
    if (this.#release === '3.4') return [...this.#ids.values()];
    return this.#order.values().flatMap((key) => this.#ids.get(key) ?? []);
  }
}

/** Returns the Java hash code that a real server computes from an identity's scheme and id. */
function hashOfId(key: string): number {
  const [scheme = '', id = ''] = key.split(SEPARATOR);
  return (Math.imul(Math.imul(17, 37) + javaHash(scheme), 37) + javaHash(id)) | 0;
}

/** Returns the identity for the digest scheme, "user:<base64 SHA-1>", given the credentials "user:password". */
export function digestOf(credentials: string): string {
  const colon = credentials.indexOf(':');
  const user = colon < 0 ? credentials : credentials.slice(0, colon);
  return `${user}:${createHash('sha1').update(credentials).digest('base64')}`;
}

/** Returns true if `id` has the form "user:hash". Trailing colons are ignored, as they are by Java's String.split. */
export function isDigestId(id: string): boolean {
  return /^[^:]*:[^:]+:*$/.test(id);
}
