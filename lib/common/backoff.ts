/**
 * A backoff is randomly shortened by up to this fraction, so that members that failed together do not retry together.
 */
const JITTER = 0.2;

export interface BackoffLimits {
  readonly firstMs: number;
  readonly maxMs: number;
}

/**
 * Returns the delay before the next retry. It starts at `firstMs` and doubles up to `maxMs`. The first delay has no
 * jitter, because it is often the exact value of a setting.
 *
 * @param retries - the number of retries so far
 */
export function backoff(retries: number, { firstMs, maxMs }: BackoffLimits): number {
  // Cap the exponent, because a `firstMs` of 0 would otherwise eventually give 0 * Infinity, which is NaN.
  const fullMs = Math.min(maxMs, firstMs * 2 ** Math.min(retries, 31));
  return retries === 0 ? fullMs : Math.ceil(fullMs * (1 - JITTER * Math.random()));
}
