import { ConnectorError } from './errors';
import { logArguments } from './logArguments';

/** Receives the connector's log. Any logger with these four methods fits, and so do pino, winston and bunyan. */
export interface Logger {
  debug(message: string, fields?: object): void;
  info(message: string, fields?: object): void;
  warn(message: string, fields?: object): void;
  error(message: string, fields?: object): void;
}

const ignore = (): void => undefined;

/** For `logger: null`. */
export const silentLogger: Logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };

const LEVELS = ['debug', 'info', 'warn', 'error'] as const;

/**
 * Wraps the application's logger so that it never throws: a loop must not end because a message could not be logged.
 *
 * @throws ConnectorError CONFIG_INVALID if a method is missing
 */
export function guarded(logger: Logger): Logger {
  const missing = LEVELS.filter((level) => typeof (logger as Partial<Logger> | null)?.[level] !== 'function');
  if (missing.length > 0) {
    const problem = `logger must have the methods ${LEVELS.join(', ')}; it lacks ${missing.join(', ')}`;
    throw new ConnectorError('CONFIG_INVALID', problem, { faults: [problem] });
  }
  const argumentsOf = logArguments(logger);
  const guard =
    (level: keyof Logger) =>
    (message: string, fields?: object): void => {
      try {
        // Do not pass `undefined`: a console would print it.
        if (fields === undefined) logger[level](message);
        else (logger[level] as (...args: unknown[]) => void)(...argumentsOf(message, fields));
      } catch {
        // There is nowhere left to report it.
      }
    };
  return { debug: guard('debug'), info: guard('info'), warn: guard('warn'), error: guard('error') };
}
