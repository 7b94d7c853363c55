import { RandomNumbers } from '../../lib/testing/util/RandomNumbers';

/**
 * Returns a random generator with a seed (mulberry32), so that failures can be repeated, unless they depend on timing.
 */
export function randomOf(seed: number): () => number {
  const numbers = new RandomNumbers(seed);
  return () => numbers.next();
}
