import type { Logger } from '../../../lib';

const KEPT_LINES = 40;

/** A logger that keeps its last lines of all levels, for the error of a wait that has run out. */
export class LogTail implements Logger {
  readonly #lines: string[] = [];
  readonly #onProblem: (level: 'warn' | 'error', text: string) => unknown;

  constructor(onProblem: (level: 'warn' | 'error', text: string) => unknown) {
    this.#onProblem = onProblem;
  }

  get text(): string {
    return this.#lines.join('\n');
  }

  readonly debug = this.#methodFor('debug');
  readonly info = this.#methodFor('info');
  readonly warn = this.#methodFor('warn');
  readonly error = this.#methodFor('error');

  #methodFor(level: keyof Logger): Logger['info'] {
    return (text, fields) => {
      const { error } = (fields ?? {}) as { error?: unknown };
      const cause = error instanceof Error ? ` (${error.message})` : '';
      if (this.#lines.push(`  ${level}: ${text}${cause}`) > KEPT_LINES) this.#lines.shift();
      if (level === 'warn' || level === 'error') this.#onProblem(level, text);
    };
  }
}
