import { ConnectorError } from './errors';
import type { Logger } from './logger';

/**
 * The log of something that is retried or checked in rounds. While each round reports the same warning or error, it is
 * logged only once. If a round succeeds without it, the problem is over, and is logged again when it comes back.
 */
export class LogDeduplicator {
  /** Logged, and not over yet. */
  readonly #current = new Set<string>();
  /** Reported in the current round. */
  readonly #inRound = new Set<string>();
  /** The logger to use. Repetitions are logged at the level `debug`. */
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

  /** Must be called after a successful round. Everything that it did not report is over. */
  endRound(): void {
    for (const problem of this.#current) if (!this.#inRound.has(problem)) this.#current.delete(problem);
  }
}

/**
 * Identifies a problem by its message and fields. The text of an error is ignored if it has a code, because it may
 * contain times and numbers.
 */
function problemOf(message: string, fields: object = {}): string {
  const { error, ...others } = fields as { readonly error?: unknown };
  const cause = ConnectorError.is(error) ? [error.code, error.context.path] : String(error);
  return JSON.stringify([message, cause, others]);
}
