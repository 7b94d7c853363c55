import { randomUUID } from 'node:crypto';

/**
 * 16 bytes in base64url, as the id of a cluster or topic. They do not come from the seed: clients tell clusters apart by
 * these ids, and most clusters have the same seed.
 */
export function uniqueId(): string {
  return Buffer.from(randomUUID().replaceAll('-', ''), 'hex').toString('base64url');
}
