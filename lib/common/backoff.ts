/** A pause is shortened at random by up to this fraction, so that members that failed together retry apart. */
const JITTER = 0.2;

export interface BackoffLimits {
  readonly firstMs: number;
  readonly maxMs: number;
}

/**
 * The pause before the next try. It starts at `firstMs` and doubles up to `maxMs`. The first pause has no jitter,
 * because it is often the value of a setting.
 *
 * @param retries - how many pauses have preceded this one
 */
export function backoff(retries: number, { firstMs, maxMs }: BackoffLimits): number {
  // Without a limit on the exponent, a first pause of 0 would end in 0 * Infinity.
  const fullMs = Math.min(maxMs, firstMs * 2 ** Math.min(retries, 31));
  return retries === 0 ? fullMs : Math.ceil(fullMs * (1 - JITTER * Math.random()));
}
