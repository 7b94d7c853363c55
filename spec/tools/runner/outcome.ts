export interface Counts {
  passed: number;
  failed: number;
  /** Includes `todo` tests. */
  skipped: number;
}

/** A failed test, or a file that failed without one. */
export interface Failure {
  /** Path below spec/. */
  readonly file: string;
  readonly title: string;
  /** The error, with its location. */
  readonly text: string;
}

/** The results of one process that ran one or more spec files. */
export interface Outcome {
  readonly name: string;
  readonly counts: Counts;
  /** Problems of the process itself, as messages. */
  readonly faults: readonly string[];
  readonly failures: readonly Failure[];
  /** Measurements that specs have reported, as messages. */
  readonly reports: readonly string[];
  readonly durationMs: number;
}

export function sum(all: readonly Counts[]): Counts {
  return all.reduce(
    (total, { passed, failed, skipped }) => ({
      passed: total.passed + passed,
      failed: total.failed + failed,
      skipped: total.skipped + skipped,
    }),
    { passed: 0, failed: 0, skipped: 0 },
  );
}

/** Other programs parse this line, which is the last one of the output. */
export function countsLine({ passed, failed, skipped }: Counts): string {
  return `${passed} passed, ${failed} failed, ${skipped} skipped`;
}

export function describeOutcome({ name, counts, faults, failures, reports, durationMs }: Outcome): string {
  const word = counts.failed > 0 ? 'FAIL' : counts.skipped > 0 ? 'SKIP' : 'ok  ';
  const { passed, failed, skipped } = counts;
  const tests = [
    passed > 0 && `${passed} passed`,
    failed > 0 && `${failed} failed`,
    skipped > 0 && `${skipped} skipped`,
  ];
  const seconds = `${(durationMs / 1000).toFixed(1)} s`;
  const headline = [word, seconds.padStart(8), name, tests.filter(Boolean).join(', ')].join('  ').trimEnd();
  const said = reports.map((report) => `          ${report}`);
  return [
    headline,
    ...said,
    ...failures.map(wholeText),
    ...faults.map((fault) => `  ${name}: ${fault}`),
  ].join('\n');
}

function wholeText({ title, text }: Failure): string {
  return `\n  ✕ ${title}\n\n${indented(text.trim(), 6)}\n`;
}

/** Indents each non-empty line. */
export function indented(text: string, by: number): string {
  return text.replace(/^(?=.)/gm, ' '.repeat(by));
}
