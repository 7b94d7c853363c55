import { randomUUID } from 'node:crypto';

/**
 * Returns a new cluster id or topic id: 16 random bytes, encoded as base64url. Clients use these ids to tell clusters
 * apart. The bytes therefore do not depend on the `seed` option, which is the same for most test clusters.
 */
export function uniqueId(): string {
  return Buffer.from(randomUUID().replaceAll('-', ''), 'hex').toString('base64url');
}
