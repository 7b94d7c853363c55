import { ConnectorError } from './errors';

/** Rejects the text of a property. The reason must not contain any secret. */
export function refuseText(property: string, reason: string): never {
  throw new ConnectorError('CONFIG_INVALID', `The text for ${property} cannot be used: ${reason}`, {
    faults: [reason],
  });
}

/** Turns a parser that throws CONFIG_INVALID into a check that returns what is wrong. */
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
