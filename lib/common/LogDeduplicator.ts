import { ConnectorError } from './errors';
import type { Logger } from './logger';

/**
 * Prevents a repeated operation from logging the same warning or error on every run. The caller marks the start of each
 * run with `beginRound`, and its successful end with `endRound`.
 *
 * A problem is logged only the first time it occurs. Once a run succeeds without that problem, the problem counts as
 * resolved. If it occurs again after that, it is logged again.
 */
export class LogDeduplicator {
  /** The problems that have been logged and are not resolved yet. */
  readonly #current = new Set<string>();
  /** The problems that have been reported since the last call of `beginRound`. */
  readonly #inRound = new Set<string>();
  /** The logger that the operation should use. It logs repeated warnings and errors at the level `debug`. */
  readonly logger: Logger;

  constructor(logger: Logger) {
    const once =
      (level: 'warn' | 'error') =>
      (message: string, fields?: object): void => {
        const problem = problemOf(message, fields);
        this.#inRound.add(problem);
        logger[this.#current.has(problem) ? 'debug' : level](message, fields);
        this.#current.add(problem);
      };
    this.logger = {
      debug: (message, fields) => logger.debug(message, fields),
      info: (message, fields) => logger.info(message, fields),
      warn: once('warn'),
      error: once('error'),
    };
  }

  beginRound(): void {
    this.#inRound.clear();
  }

  /**
   * Call this after the operation has succeeded. Every problem that was not reported since `beginRound` counts as
   * resolved.
   */
  endRound(): void {
    for (const problem of this.#current) if (!this.#inRound.has(problem)) this.#current.delete(problem);
  }
}

/**
 * Returns a key that identifies a problem by its log message and fields. For a ConnectorError, the code and path are
 * used instead of the error's text, which may contain changing times and numbers.
 */
function problemOf(message: string, fields: object = {}): string {
  const { error, ...others } = fields as { readonly error?: unknown };
  const cause = ConnectorError.is(error) ? [error.code, error.context.path] : String(error);
  return JSON.stringify([message, cause, others]);
}
