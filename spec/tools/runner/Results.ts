import { appendFileSync, mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

/**
 * One unit of a test run: a spec file, or a command such as the fuzzer. If any test in a step fails, the whole step
 * must run again.
 */
export interface Step {
  readonly name: string;
  /** The name of the row in the results table that counts this step. */
  readonly part: string;
  /** The spec files and tool folders that the step runs, relative to the repository root. */
  readonly sources: readonly string[];
  /**
   * The hash of the code that the step depends on. A stored result of the step is valid only if it was recorded with
   * the same hash. Only `npm run test:all` sets this field.
   */
  readonly code?: string | undefined;
}

/** The test counts and the duration of a step. A command counts as one test. */
type Figures = Readonly<Record<'passed' | 'failed' | 'skipped' | 'ms', number>>;
type Result = Figures & Pick<Step, 'name' | 'code'>;

const NOT_RUN: Figures = { passed: 0, failed: 0, skipped: 1, ms: 0 };

/**
 * A file of test results. One line of JSON is appended whenever a step (a spec file or a command) ends. If a step has
 * several lines, the last one counts.
 */
export class Results {
  readonly file: string;

  constructor(file: string) {
    this.file = file;
    mkdirSync(path.dirname(file), { recursive: true });
    appendFileSync(file, '');
  }

  /** Makes a step count as not run. */
  drop({ name, code }: Step): void {
    this.add({ name, code, ...NOT_RUN });
  }

  add(result: Result): void {
    appendFileSync(this.file, `${JSON.stringify(result)}\n`);
  }

  /** The steps that have a result. */
  ended<T extends Step>(steps: readonly T[]): T[] {
    const all = this.#read();
    return steps.filter((step) => lastOf(all, step) !== NOT_RUN);
  }

  /** The steps that have not passed yet. */
  open<T extends Step>(steps: readonly T[]): T[] {
    const all = this.#read();
    return steps.filter((step) => {
      const { failed, skipped } = lastOf(all, step);
      return failed + skipped > 0;
    });
  }

  total(steps: readonly Step[]): Figures {
    const all = this.#read();
    const last = steps.map((step) => lastOf(all, step));
    const sum = (key: keyof Figures): number => last.reduce((total, one) => total + one[key], 0);
    return { passed: sum('passed'), failed: sum('failed'), skipped: sum('skipped'), ms: sum('ms') };
  }

  /**
   * Returns the results as a Markdown table, followed by a list of the failed steps. The list includes steps that
   * failed at first and passed in a later run.
   */
  table(steps: readonly Step[]): string {
    const rows = [...new Set(steps.map(({ part }) => part))].map((part) => {
      const own = steps.filter((step) => step.part === part);
      const { passed, failed, skipped, ms } = this.total(own);
      const done = `${own.length - this.open(own).length} of ${own.length}`;
      return [part, done, passed, failed, skipped, Math.round(ms / 60_000)].map(String);
    });
    const head = ['part', 'steps done', 'passed', 'failed', 'skipped', 'minutes'];
    const lines = [head, head.map(() => '---'), ...rows].map(
      (row) => `| ${row.map((cell, index) => cell.padEnd(index === 0 ? 20 : 10)).join(' | ')} |`,
    );
    const all = this.#read();
    const failures = steps
      .filter((step) => all.some(({ name, failed }) => name === step.name && failed > 0))
      .map((step) => `${lastOf(all, step).failed > 0 ? 'Failed' : 'Failed at first'}: ${step.name}`);
    return [...lines, '', ...failures].join('\n');
  }

  #read(): Result[] {
    const lines = readFileSync(this.file, 'utf8').split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line) as Result);
  }
}

function lastOf(results: readonly Result[], step: Step): Figures {
  return results.findLast(({ name, code }) => name === step.name && code === step.code) ?? NOT_RUN;
}
