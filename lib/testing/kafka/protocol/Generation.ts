/** The Kafka release that embedded brokers imitate: 0.8.2.2, 0.9.0.1, 0.10.2.2, 1.1.1, 3.9.1 or 4.0.0. */
export type Generation = '0.8' | '0.9' | '0.10.2' | '1.1' | '3.9' | '4';

/** The oldest comes first. */
export const GENERATIONS: readonly Generation[] = ['0.8', '0.9', '0.10.2', '1.1', '3.9', '4'];

/** True for the release `since` and all later ones. */
export function isSince(generation: Generation, since: Generation): boolean {
  return GENERATIONS.indexOf(generation) >= GENERATIONS.indexOf(since);
}
