import type { Survey } from '../../admin/survey';
import { ConnectorError } from '../../common/errors';
import type { Terminal } from '../Terminal';

/** Reports on standard error when errors begin and end. An error that persists across polls is reported only once. */
export class ErrorNotes {
  readonly #terminal: Terminal;
  /** The errors of the last successful poll, normalized by `gistOf`. */
  #known = new Set<string>();
  #isWell = true;

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
  }

  update(result: Survey | ConnectorError): void {
    // A failed poll is not reported here, because `watchCluster` already logs it.
    const isWell = !ConnectorError.is(result) && this.#noteNew(result.errors);
    if (isWell && !this.#isWell) this.#terminal.note('All figures are up to date again.');
    this.#isWell = isWell;
  }

  /** Prints the errors that are new since the last successful poll. Returns true if `errors` is empty. */
  #noteNew(errors: readonly string[]): boolean {
    const added = errors.filter((error) => !this.#known.has(gistOf(error)));
    this.#terminal.noteErrors(added, '/api/groups');
    this.#known = new Set(errors.map(gistOf));
    return errors.length === 0;
  }
}

/**
 * Normalizes an error message for comparison. Between polls, the same error can mention different durations and list
 * its servers in a different order.
 */
function gistOf(error: string): string {
  return [...new Set(error.replace(/\d+ ms/g, '').match(/[^\s;,]+/g))].sort().join(' ');
}
