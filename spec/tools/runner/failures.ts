import { indented, type Failure, type Outcome } from './outcome';

/** Lines shown of each failure. The output of its process has all of it. */
const MAX_LINES = 12;
/** Failures shown of each process. */
const MAX_FAILURES = 10;

/** A summary of the failures for the end of the log: which files failed, and why. */
export function describeFailures(outcomes: readonly Outcome[]): string {
  const bad = outcomes.filter(({ counts }) => counts.failed + counts.skipped > 0);
  return ['', `FAILED: ${bad.length} of ${outcomes.length}`, ...bad.map(describeOne)].join('\n');
}

function describeOne({ name, counts, failures, faults }: Outcome): string {
  const more = failures.length - MAX_FAILURES;
  return [
    `\n${name}`,
    ...failures.slice(0, MAX_FAILURES).map(shortText),
    ...(more > 0 ? [`  and ${more} more`] : []),
    ...faults.map((fault) => indented(bothEnds(fault), 2)),
    // A skipped spec proves nothing, so it counts as a failure.
    ...(counts.skipped > 0 ? [`  ${counts.skipped} skipped`] : []),
  ].join('\n');
}

/** Drops the stack trace but keeps the file. */
function shortText({ file, title, text }: Failure): string {
  const lines = text.split('\n').filter((line) => line.trim() !== '' && !/^\s+at /.test(line));
  return `  ✕ ${title}\n    ${file}\n${indented(lines.slice(0, MAX_LINES).join('\n'), 6)}`;
}

/** The first line and the end of the output, which usually contains the error. */
function bothEnds(text: string): string {
  const [first = '', ...others] = text.split('\n');
  return [first, ...others.slice(-MAX_LINES)].join('\n');
}
