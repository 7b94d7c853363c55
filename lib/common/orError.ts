import { ConnectorError } from './errors';

/** One failed look-up must not hide the results of the others, so its error becomes a value. */
export async function orError<T>(work: Promise<T>): Promise<T | ConnectorError> {
  try {
    return await work;
  } catch (error) {
    if (ConnectorError.is(error)) return error;
    throw error;
  }
}

/** For results that a call cannot do without. */
export function orThrow<T>(result: T | ConnectorError): T {
  if (ConnectorError.is(result)) throw result;
  return result;
}

export function orNull<T>(result: T | ConnectorError | undefined): T | null {
  return ConnectorError.is(result) ? null : (result ?? null);
}

/** The messages of the errors among these results, each once. */
export function messagesOf(results: readonly unknown[]): string[] {
  return [...new Set(results.filter((result) => ConnectorError.is(result)).map(({ message }) => message))];
}
