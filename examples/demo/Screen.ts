const REDRAW_MS = 150;
const CLEAR_BELOW = '\u001b[J';
const HIDE_CURSOR = '\u001b[?25l';
const SHOW_CURSOR = '\u001b[?25h';
/** The codes that turn each style on and off. Node's own `styleText` needs Node 20.12. */
const STYLES = { bold: [1, 22], dim: [2, 22], green: [32, 39] } as const;

/**
 * Prints the demo's text line by line. On a terminal, a live table stays below the last line. Piped output has only the
 * lines.
 */
export class Screen {
  readonly #out: NodeJS.WriteStream;
  readonly #isLive: boolean;
  readonly #isColoured: boolean;
  /** Number of table lines that are currently on the terminal. */
  #drawn = 0;
  #picture: (() => readonly string[]) | null = null;
  #timer: NodeJS.Timeout | null = null;

  constructor(out: NodeJS.WriteStream) {
    this.#out = out;
    this.#isLive = out.isTTY && process.env['TERM'] !== 'dumb';
    this.#isColoured = this.#isLive && (process.env['NO_COLOR'] ?? '') === '';
  }

  /** Sets the table, and keeps redrawing it on a terminal. */
  live(picture: () => readonly string[]): void {
    this.#picture = picture;
    if (!this.#isLive) return;
    this.#timer ??= setInterval(() => this.#redraw(), REDRAW_MS);
    this.#redraw();
  }

  /** Removes the live table. Lines can still be printed. */
  still(): void {
    this.#picture = null;
    if (this.#timer === null) return;
    clearInterval(this.#timer);
    this.#timer = null;
    this.#out.write(this.#takeErasure() + SHOW_CURSOR);
  }

  heading(text: string): void {
    this.#print('', this.#style('bold', text));
  }

  detail(text: string): void {
    this.#print(`    ${text}`);
  }

  note(text: string): void {
    this.#print(`    ${this.#style('dim', text)}`);
  }

  /** Prints the current table as permanent lines. */
  snapshot(): void {
    for (const line of this.#picture?.() ?? []) this.detail(line);
  }

  /** Prints the claim if it holds. Otherwise throws an error, which ends the demo. */
  verify(claim: string, holds: boolean): void {
    if (!holds) throw new Error(`This does not hold: ${claim}.`);
    this.#print(`    ${this.#style('green', 'ok')}  ${claim}`);
  }

  #print(...lines: string[]): void {
    this.#out.write(this.#takeErasure() + textOf(lines) + this.#drawing());
  }

  #redraw(): void {
    this.#out.write(this.#takeErasure() + this.#drawing());
  }

  /** Returns the codes that erase the table. They are written together with the next output, to avoid flicker. */
  #takeErasure(): string {
    const erasure = this.#drawn > 0 ? `\u001b[${this.#drawn}A\r${CLEAR_BELOW}` : '';
    this.#drawn = 0;
    return erasure;
  }

  /** The table, cut to the size of the terminal, because the cursor can only go back to visible lines. */
  #drawing(): string {
    if (this.#timer === null || this.#picture === null) return '';
    const { rows, columns } = this.#out;
    const lines = ['', ...this.#picture().map((line) => `    ${line}`)]
      .slice(0, rows - 1)
      .map((line) => this.#style('dim', line.slice(0, columns - 1)));
    this.#drawn = lines.length;
    return HIDE_CURSOR + textOf(lines);
  }

  #style(format: keyof typeof STYLES, text: string): string {
    const [on, off] = STYLES[format];
    return this.#isColoured ? `\u001b[${on}m${text}\u001b[${off}m` : text;
  }
}

function textOf(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}

export function seconds(sinceMs: number): string {
  return `${((performance.now() - sinceMs) / 1000).toFixed(1)} s`;
}
