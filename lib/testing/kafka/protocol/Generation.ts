/** The Kafka release that embedded brokers imitate: 0.8.2.2, 0.9.0.1, 0.10.2.2, 1.1.1, 3.9.1 or 4.0.0. */
export type Generation = '0.8' | '0.9' | '0.10.2' | '1.1' | '3.9' | '4';

/** All Kafka releases that embedded brokers can imitate, oldest first. */
export const GENERATIONS: readonly Generation[] = ['0.8', '0.9', '0.10.2', '1.1', '3.9', '4'];

/** Marks an API as unsupported in all releases before Kafka 4. Spread it into the `newest` field of an `Api`. */
export const ONLY_IN_4 = { '0.8': null, '0.9': null, '0.10.2': null, '1.1': null, '3.9': null };

/** Returns true if `generation` is the Kafka release `since` or a later release. */
export function isSince(generation: Generation, since: Generation): boolean {
  return GENERATIONS.indexOf(generation) >= GENERATIONS.indexOf(since);
}
