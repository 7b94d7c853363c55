import { addAbortSignal, type Readable, type Writable } from 'node:stream';

import type { Progress } from '../admin/types';
import { messageLine } from '../common/consoleLogger';
import { errorCode } from '../common/errorText';
import { silentLogger, type Logger } from '../common/logger';
import { printable } from '../common/printable';
import { withOptionNames } from './optionSettings';
import { wrapped } from './textWidth';

type Output = Writable & { readonly isTTY?: boolean; readonly columns?: number };

export interface Streams {
  readonly stdin: Readable & { readonly isTTY?: boolean };
  readonly stdout: Output;
  readonly stderr: Output;
}

const CLEAR_LINE = '\r\u001b[K';
const CLEAR_SCREEN = '\u001b[H\u001b[J';
/**
 * How often progress is updated: in place on a terminal, or as new lines in a log. A command that finishes within the
 * first interval shows no progress.
 */
const PROGRESS_MS = { terminal: 250, log: 3_000 };
const MAX_NOTES = 20;

/**
 * The output of the command-line tool. Data goes to standard output, and everything else to standard error. Control
 * characters in text are escaped by this class.
 */
export class Terminal {
  readonly logger: Logger = {
    ...silentLogger,
    warn: (message, fields) => this.noteProblem(`Warning: ${messageLine(message, fields)}`),
    error: (message, fields) => this.noteProblem(`Error: ${messageLine(message, fields)}`),
  };
  /**
   * The object that provides `stdin`. The property is not read until it is needed, because Node opens standard input as
   * soon as `process.stdin` is accessed.
   */
  readonly #streams: Pick<Streams, 'stdin'>;
  readonly #stdout: Output;
  readonly #stderr: Output;
  readonly #closedPipe = new AbortController();
  #progress = '';
  #timer: NodeJS.Timeout | undefined;
  /** True while a progress line is on the terminal, with the cursor at its end. */
  #isDrawn = false;

  constructor(streams: Streams) {
    const { stdout, stderr } = streams;
    this.#streams = streams;
    this.#stdout = stdout;
    this.#stderr = stderr;
    // An `error` event without a listener would crash the process, so add one that does nothing. A failed write to
    // standard output is still reported, because `write` rejects.
    for (const output of [stdout, stderr]) output.on('error', () => undefined);
  }

  /**
   * Aborted when printing text fails because the process that reads standard output has closed the pipe. A direct call
   * of `write` rejects instead, and does not abort this signal.
   */
  get closedPipe(): AbortSignal {
    return this.#closedPipe.signal;
  }

  get isInteractive(): boolean {
    return this.#stdout.isTTY === true;
  }

  /** The current width of standard output in columns, or Infinity if it is not a terminal. */
  get width(): number {
    return widthOf(this.#stdout);
  }

  input(signal: AbortSignal): Readable {
    const { stdin } = this.#streams;
    if (stdin.isTTY === true) this.note('Reading standard input until Ctrl-D.');
    return addAbortSignal(signal, stdin);
  }

  /** Writes data to standard output without escaping it. Resolves when the data has been flushed. */
  write(data: Buffer | string): Promise<void> {
    this.endProgress();
    return new Promise((resolve, reject) =>
      this.#stdout.write(data, (error) => (error ? reject(error) : resolve())),
    );
  }

  print(lines: readonly string[]): Promise<void> {
    return this.#show(lines.map((line) => `${printable(line)}\n`).join(''));
  }

  /** Prints a value as a single line of JSON, so that the output of `--watch` can be parsed line by line. */
  printJson(value: object): Promise<void> {
    return this.print([JSON.stringify(value)]);
  }

  /** Starts the next update of `--watch`: clears the screen (or prints a blank line), then prints the time. */
  newPage(): Promise<void> {
    return this.#show(`${this.isInteractive ? CLEAR_SCREEN : '\n'}${new Date().toISOString()}\n`);
  }

  note(line: string): void {
    this.#clearLine();
    this.#stderr.write(`${wrapped(printable(line), widthOf(this.#stderr)).join('\n')}\n`);
  }

  /**
   * Prints an error or warning from the library. If the text names an address setting, the matching command-line option
   * is added, as in `zookeeper.connect (--zookeeper)`.
   */
  noteProblem(line: string): void {
    this.note(withOptionNames(line));
  }

  noteErrors(errors: readonly string[], fullList = '--json'): void {
    for (const error of errors.slice(0, MAX_NOTES)) this.noteProblem(`Error: ${error}`);
    if (errors.length > MAX_NOTES)
      this.note(`... and ${errors.length - MAX_NOTES} more; ${fullList} lists all.`);
  }

  /** Shows progress on standard error, until the command writes its output. */
  readonly progress = ({ step, done, total }: Progress): void => {
    this.#progress = printable(total > 1 ? `${step}: ${done} of ${total}` : step);
    if (this.#timer !== undefined) return;
    const { isTTY = false, columns = 0 } = this.#stderr;
    const startedMs = performance.now();
    const draw = (): void => {
      const line = `${this.#progress} (${Math.floor((performance.now() - startedMs) / 1000)} s)`;
      this.#stderr.write(isTTY ? CLEAR_LINE + line.slice(0, (columns || Infinity) - 1) : `${line}\n`);
      this.#isDrawn = isTTY;
    };
    this.#timer = setInterval(draw, isTTY ? PROGRESS_MS.terminal : PROGRESS_MS.log);
  };

  endProgress(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#clearLine();
  }

  /**
   * Writes text to standard output. The reading process may close the pipe early, as `head` does. Unlike `write`, this
   * method does not reject in that case.
   */
  async #show(text: string): Promise<void> {
    if (this.closedPipe.aborted) return;
    try {
      await this.write(text);
    } catch (error) {
      if (errorCode(error) !== 'EPIPE') throw error;
      this.#closedPipe.abort();
    }
  }

  #clearLine(): void {
    if (this.#isDrawn) this.#stderr.write(CLEAR_LINE);
    this.#isDrawn = false;
  }
}

/**
 * Returns the width of an output in columns. It is Infinity for pipes and files, and for terminals that report 0
 * columns.
 */
function widthOf({ isTTY = false, columns = 0 }: Output): number {
  return isTTY && columns > 0 ? columns : Infinity;
}
