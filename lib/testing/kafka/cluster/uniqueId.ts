import { randomUUID } from 'node:crypto';

/**
 * 32 hexadecimal digits, as the id of a cluster or topic. They do not come from the seed: clients tell clusters apart by
 * these ids, and most clusters have the same seed.
 */
export function uniqueId(): string {
  return randomUUID().replaceAll('-', '');
}
