import { RandomNumbers } from '../../lib/testing/util/RandomNumbers';

/**
 * Returns a seeded random number generator (mulberry32). The seed lets a spec reproduce a failure, unless the failure
 * depends on timing.
 */
export function randomOf(seed: number): () => number {
  const numbers = new RandomNumbers(seed);
  return () => numbers.next();
}
