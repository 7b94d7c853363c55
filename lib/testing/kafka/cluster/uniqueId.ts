import { randomUUID } from 'node:crypto';

/**
 * Returns a new cluster id or topic id: 16 random bytes, encoded as base64url. The bytes deliberately do not depend on
 * the cluster's `seed` option. Most test clusters have the same seed, so they would get the same ids, and clients could
 * not tell the clusters apart.
 */
export function uniqueId(): string {
  return Buffer.from(randomUUID().replaceAll('-', ''), 'hex').toString('base64url');
}
