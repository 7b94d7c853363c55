import type { Survey } from '../../admin/survey';
import { ConnectorError } from '../../common/errors';
import type { Terminal } from '../Terminal';

/** Tells on standard error when errors begin and end. One that lasts is noted once. */
export class ErrorNotes {
  readonly #terminal: Terminal;
  /** Of the last round that has brought figures. */
  #known = new Set<string>();
  #isWell = true;

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
  }

  update(result: Survey | ConnectorError): void {
    // The watch logs a failed round itself.
    const isWell = !ConnectorError.is(result) && this.#noteNew(result.errors);
    if (isWell && !this.#isWell) this.#terminal.note('All figures are up to date again.');
    this.#isWell = isWell;
  }

  /** Returns whether there are no errors. */
  #noteNew(errors: readonly string[]): boolean {
    const added = errors.filter((error) => !this.#known.has(gistOf(error)));
    this.#terminal.noteErrors(added, '/api/groups');
    this.#known = new Set(errors.map(gistOf));
    return errors.length === 0;
  }
}

/** From round to round, the same problem has other times, and names its servers in another order. */
function gistOf(error: string): string {
  return [...new Set(error.replace(/\d+ ms/g, '').match(/[^\s;,]+/g))].sort().join(' ');
}
