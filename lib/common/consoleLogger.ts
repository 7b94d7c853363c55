import { inspect } from 'node:util';

import { ConnectorError } from './errors';
import { errorText } from './errorText';
import { silentLogger, type Logger } from './logger';
import { printable } from './printable';

/**
 * The default logger. Writes warnings and errors to the console, one line each, that can be understood without this
 * package's code.
 */
export function consoleLogger(group: string): Logger {
  const lineOf = (message: string, fields?: object): string =>
    printable(`[zookeeper-consumer-connector] group ${group}: ${messageLine(message, fields)}`);
  return {
    ...silentLogger,
    warn: (message, fields) => console.warn(lineOf(message, fields)),
    error: (message, fields) => console.error(lineOf(message, fields)),
  };
}

/** Appends the text of the error, and each other field with its name. */
export function messageLine(message: string, fields: object = {}): string {
  const { error, ...others } = fields as { readonly error?: unknown };
  const details = Object.entries(others).map(([name, value]) => `${name} ${inspect(value, INLINE)}`);
  const more = details.length === 0 ? '' : ` (${details.join(', ')})`;
  const why = error === undefined || error === null ? '' : errorText(error);
  const code = ConnectorError.is(error) ? ` [${error.code}]` : '';
  // Some messages already contain the text of their error, for loggers that do not log the fields.
  const text = why === '' || message.includes(why) ? '' : `: ${why}`;
  const line = `${message}${more}${text}${code}`;
  return line.replace(/\s*\n\s*/g, ' ');
}

const INLINE = { depth: 3, breakLength: Infinity, maxArrayLength: 10, maxStringLength: 200 } as const;
