import type { Cell } from '../cells';

/**
 * Checks what the runs of one `consume` job print. Each must print a line for each message, and as many bytes as the
 * others. So kcat and the previous release vouch for the working tree, without the cost of parsing any output.
 */
export class PrintedOutput {
  readonly #cell: Pick<Cell, 'messages' | 'sizeBytes'>;
  #firstBytes: number | null = null;

  constructor(cell: Pick<Cell, 'messages' | 'sizeBytes'>) {
    this.#cell = cell;
  }

  /**
   * Throws unless a run has printed all messages.
   *
   * @param counts - the output of `wc -lc`
   * @param extraBytes - how many more bytes than the others this command prints for each message
   */
  check(counts: string, extraBytes: number): void {
    const { messages, sizeBytes } = this.#cell;
    const [lines = NaN, printed = NaN] = counts.trim().split(/\s+/).map(Number);
    if (lines !== messages) throw new Error(`printed ${lines} lines for ${messages} messages`);
    const bytes = printed - messages * extraBytes;
    if (bytes <= messages * sizeBytes)
      throw new Error(`printed ${bytes} bytes, which is too few for the values`);
    this.#firstBytes ??= bytes;
    if (bytes !== this.#firstBytes)
      throw new Error(`printed ${bytes} bytes, but the first run printed ${this.#firstBytes}`);
  }
}
