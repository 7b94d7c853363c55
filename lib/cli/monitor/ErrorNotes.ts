import type { Survey } from '../../admin/survey';
import { ConnectorError } from '../../common/errors';
import type { Terminal } from '../Terminal';

/**
 * Prints a note on standard error when the monitor meets a new error while reading the cluster, and when all errors
 * have cleared. An error that recurs in consecutive polls is printed only once.
 */
export class ErrorNotes {
  readonly #terminal: Terminal;
  /**
   * The errors of the previous poll, normalized by `gistOf`. A poll that fails entirely leaves the set unchanged.
   */
  #known = new Set<string>();
  #isWell = true;

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
  }

  update(result: Survey | ConnectorError): void {
    // If the cluster could not be read at all, `result` is an error. Do not print it, because `watchCluster` has
    // already logged it.
    const isWell = !ConnectorError.is(result) && this.#noteNew(result.errors);
    if (isWell && !this.#isWell) this.#terminal.note('All figures are up to date again.');
    this.#isWell = isWell;
  }

  /** Prints those of `errors` that were not passed to the previous call. Returns true if `errors` is empty. */
  #noteNew(errors: readonly string[]): boolean {
    const added = errors.filter((error) => !this.#known.has(gistOf(error)));
    this.#terminal.noteErrors(added, '/api/groups');
    this.#known = new Set(errors.map(gistOf));
    return errors.length === 0;
  }
}

/**
 * Normalizes an error message, so that a recurring error is recognized. From one occurrence to the next, the message
 * can mention different durations and list servers in a different order.
 */
function gistOf(error: string): string {
  return [...new Set(error.replace(/\d+ ms/g, '').match(/[^\s;,]+/g))].sort().join(' ');
}
