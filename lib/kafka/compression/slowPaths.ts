import type { Logger } from '../../common/logger';
import { libraryFailures } from './Library';

/** For each logger, the number of entries of `libraryFailures` that have already been logged to it. */
const told = new WeakMap<Logger, number>();

/**
 * Logs a message for each optional library that was needed but could not be loaded. A logger gets each message once.
 */
export function logSlowPaths(logger: Logger): void {
  const count = told.get(logger) ?? 0;
  if (count === libraryFailures.length) return;
  told.set(logger, libraryFailures.length);
  for (const failure of libraryFailures.slice(count)) logger.info(failure);
}
