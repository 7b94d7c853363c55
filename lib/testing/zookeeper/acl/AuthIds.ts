import { createHash } from 'node:crypto';

import { HashOrder, javaHash } from '../../util/HashOrder';
import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';
import type { AccessId } from './AccessEntry';

/** Initial number of buckets of the hash map in which 3.8 keeps ids. */
const CAPACITY = 16;
const SEPARATOR = '\0';

/** The identities that a client has authenticated as on its connection. The first one is its IP address. */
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

  /** In the order of real servers: 3.4 keeps a list, 3.8 a hash map. */
  list(): readonly AccessId[] {
    if (this.#release === '3.4') return [...this.#ids.values()];
    return this.#order.values().flatMap((key) => this.#ids.get(key) ?? []);
  }
}

/** The hash code that real servers compute from the two fields. */
function hashOfId(key: string): number {
  const [scheme = '', id = ''] = key.split(SEPARATOR);
  return (Math.imul(Math.imul(17, 37) + javaHash(scheme), 37) + javaHash(id)) | 0;
}

/** The id for the credentials "user:password". */
export function digestOf(credentials: string): string {
  const colon = credentials.indexOf(':');
  const user = colon < 0 ? credentials : credentials.slice(0, colon);
  return `${user}:${createHash('sha1').update(credentials).digest('base64')}`;
}

/** An id has two parts. Empty parts at the end are ignored, as Java's String.split does. */
export function isDigestId(id: string): boolean {
  return /^[^:]*:[^:]+:*$/.test(id);
}
