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
/** How often progress is shown: in place on a terminal, and as lines in a log. Quick commands show none. */
const PROGRESS_MS = { terminal: 250, log: 3_000 };
const MAX_NOTES = 20;

/** Data goes to standard output, and everything else to standard error. Text is escaped here. */
export class Terminal {
  readonly logger: Logger = {
    ...silentLogger,
    warn: (message, fields) => this.noteProblem(`Warning: ${messageLine(message, fields)}`),
    error: (message, fields) => this.noteProblem(`Error: ${messageLine(message, fields)}`),
  };
  /** Node opens standard input when it is first used. */
  readonly #streams: Pick<Streams, 'stdin'>;
  readonly #stdout: Output;
  readonly #stderr: Output;
  readonly #closedPipe = new AbortController();
  #progress = '';
  #timer: NodeJS.Timeout | undefined;
  /** Whether the cursor is at the end of the progress line. */
  #isDrawn = false;

  constructor(streams: Streams) {
    const { stdout, stderr } = streams;
    this.#streams = streams;
    this.#stdout = stdout;
    this.#stderr = stderr;
    // `write` rejects with the same error.
    for (const output of [stdout, stderr]) output.on('error', () => undefined);
  }

  /** Aborted when printed text finds that its reader has gone. */
  get closedPipe(): AbortSignal {
    return this.#closedPipe.signal;
  }

  get isInteractive(): boolean {
    return this.#stdout.isTTY === true;
  }

  /** Of standard output, as of now. */
  get width(): number {
    return widthOf(this.#stdout);
  }

  input(signal: AbortSignal): Readable {
    const { stdin } = this.#streams;
    if (stdin.isTTY === true) this.note('Reading standard input until Ctrl-D.');
    return addAbortSignal(signal, stdin);
  }

  /** Writes data as it is. Resolves when it has been flushed. */
  write(data: Buffer | string): Promise<void> {
    this.endProgress();
    return new Promise((resolve, reject) =>
      this.#stdout.write(data, (error) => (error ? reject(error) : resolve())),
    );
  }

  print(lines: readonly string[]): Promise<void> {
    return this.#show(lines.map((line) => `${printable(line)}\n`).join(''));
  }

  /** On one line, so that the rounds of a watch can be read line by line. */
  printJson(value: object): Promise<void> {
    return this.print([JSON.stringify(value)]);
  }

  /** Starts the next round of a watch. */
  newPage(): Promise<void> {
    return this.#show(`${this.isInteractive ? CLEAR_SCREEN : '\n'}${new Date().toISOString()}\n`);
  }

  note(line: string): void {
    this.#clearLine();
    this.#stderr.write(`${wrapped(printable(line), widthOf(this.#stderr)).join('\n')}\n`);
  }

  /** For the library's errors and warnings, which name settings. */
  noteProblem(line: string): void {
    this.note(withOptionNames(line));
  }

  noteErrors(errors: readonly string[], fullList = '--json'): void {
    for (const error of errors.slice(0, MAX_NOTES)) this.noteProblem(`Error: ${error}`);
    if (errors.length > MAX_NOTES)
      this.note(`... and ${errors.length - MAX_NOTES} more; ${fullList} lists all.`);
  }

  /** Shows the progress until there is output. */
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

  /** Unlike `write`, this resolves if the reader has closed the pipe, as `head` does. */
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

/** Pipes and files have no limit. Some terminals report 0 columns. */
function widthOf({ isTTY = false, columns = 0 }: Output): number {
  return isTTY && columns > 0 ? columns : Infinity;
}
