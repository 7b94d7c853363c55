import { ConnectorError } from './errors';

/** Throws CONFIG_INVALID for a setting whose value cannot be parsed. `reason` must not contain any secret. */
export function refuseText(property: string, reason: string): never {
  throw new ConnectorError('CONFIG_INVALID', `The text for ${property} cannot be used: ${reason}`, {
    faults: [reason],
  });
}

/**
 * Converts a parser that throws CONFIG_INVALID into a validator that returns the problem, or undefined for valid text.
 */
export function problemOf(parse: (text: string) => unknown): (text: string) => string | undefined {
  return (text) => {
    try {
      parse(text);
      return undefined;
    } catch (error) {
      if (!ConnectorError.is(error)) throw error;
      return error.context.faults?.[0] ?? error.message;
    }
  };
}
