import { ConnectorError } from './errors';

/**
 * Resolves with the result of `work`, or with its ConnectorError instead of rejecting. This keeps one failed lookup
 * from hiding the results of other lookups. Errors of other classes are rethrown.
 */
export async function orError<T>(work: Promise<T>): Promise<T | ConnectorError> {
  try {
    return await work;
  } catch (error) {
    if (ConnectorError.is(error)) return error;
    throw error;
  }
}

/** Unwraps a result from `orError`: throws it if it is a ConnectorError, and returns it otherwise. */
export function orThrow<T>(result: T | ConnectorError): T {
  if (ConnectorError.is(result)) throw result;
  return result;
}

export function orNull<T>(result: T | ConnectorError | undefined): T | null {
  return ConnectorError.is(result) ? null : (result ?? null);
}

/** Returns the distinct messages of the ConnectorErrors in `results`. */
export function messagesOf(results: readonly unknown[]): string[] {
  return [...new Set(results.filter((result) => ConnectorError.is(result)).map(({ message }) => message))];
}
