import { inspect } from 'node:util';

import { ConnectorError } from './errors';
import { errorText, shortened } from './errorText';
import { silentLogger, type Logger } from './logger';
import { printable } from './printable';

/**
 * Returns the default logger. It writes each warning and error to the console as one self-contained line, and ignores
 * the other levels.
 */
export function consoleLogger(group = ''): Logger {
  const subject = group === '' ? '' : `group ${group}: `;
  const lineOf = (message: string, fields?: object): string =>
    printable(`[zookeeper-consumer-connector] ${subject}${messageLine(message, fields)}`);
  return {
    ...silentLogger,
    warn: (message, fields) => console.warn(lineOf(message, fields)),
    error: (message, fields) => console.error(lineOf(message, fields)),
  };
}

/**
 * Formats a log entry as one line: the message, the fields with their names, and the text and code of the `error`
 * field.
 */
export function messageLine(message: string, fields: object = {}): string {
  const { error, ...others } = fields as { readonly error?: unknown };
  const details = Object.entries(others).map(([name, value]) => `${name} ${inspect(value, INLINE)}`);
  const more = details.length === 0 ? '' : ` (${details.join(', ')})`;
  const why = error === undefined || error === null ? '' : errorText(error);
  const code = ConnectorError.is(error) ? ` [${error.code}]` : '';
  // Append the error's text only if the message does not contain it yet. Some messages include that text, so that it is
  // visible even with a logger that ignores the fields.
  const text =
    why === '' || message.includes(why) ? '' : `: ${ConnectorError.is(error) ? why : shortened(why)}`;
  const line = `${message}${more}${text}${code}`;
  return line.replace(/\s*\n\s*/g, ' ');
}

const INLINE = { depth: 3, breakLength: Infinity, maxArrayLength: 10, maxStringLength: 200 } as const;
