import { randomUUID } from 'node:crypto';

/**
 * Returns a new cluster id or topic id: 16 random bytes, encoded as base64url. The bytes do not depend on the `seed`
 * option, because clients tell clusters apart by these ids and most test clusters have the same seed.
 */
export function uniqueId(): string {
  return Buffer.from(randomUUID().replaceAll('-', ''), 'hex').toString('base64url');
}
