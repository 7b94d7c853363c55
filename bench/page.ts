/** Formats benchmark reports: the full text that a run prints, and the shorter sections that are saved in results/. */
import { cellFailuresOf } from './failures';
import { failsRun, verdictOf, type Check } from './limits';
import { cellSections, factLines, othersText, table } from './markdown';
import type { CellResult, Report, RunFacts } from './results';

/** Returns the text that a benchmark prints: all its measurements, followed by a table of the pass/fail checks. */
export function printoutOf(part: string, facts: RunFacts, report: Report): string {
  const { raw = [], checks } = report;
  const limits = checks.length === 0 ? [] : ['### Limits', checksTable(checks)];
  return joined([figuresSectionOf(part, facts, report), raw.join('\n'), ...limits]);
}

export function figuresSectionOf(part: string, facts: RunFacts, report: Report): string {
  const { summary, details, checks, failures = [] } = report;
  const isComplete = failures.length === 0 && checks.every((check) => verdictOf(check) !== 'not measured');
  const opening = isComplete
    ? summary
    : ['A run failed, so some figures are missing.', failureList(failures)];
  return joined([`## ${part}`, ...opening, factLines(facts).join('\n'), details.join('\n')]);
}

/** Returns a benchmark's section of gate.md, the report of pass/fail results. */
export function verdictsSectionOf(
  part: string,
  facts: RunFacts,
  { checks, failures = [] }: Pick<Report, 'checks' | 'failures'>,
): string {
  return joined([`## ${part}`, failureList(failures), factLines(facts).join('\n'), checksTable(checks)]);
}

/**
 * Returns the short pass/fail report for a benchmark that ran without --compare, and so without the other Kafka
 * clients. The report includes the full figures only if the benchmark failed.
 */
export function gateReport(checks: readonly Check[], cells: readonly CellResult[]): Report {
  const failures = cellFailuresOf(cells);
  const hasFailed = checks.some(failsRun) || failures.length > 0;
  return {
    summary: [hasFailed ? '**FAILED.**' : 'Passed.'],
    details: cells.length === 0 ? [] : [othersText(cells)],
    raw: hasFailed && cells.length > 0 ? cellSections(cells) : [],
    checks,
    failures,
  };
}

/**
 * Formats failures as a Markdown list. Only the first line of each failure is shown, because the rest may be a client's
 * log.
 */
function failureList(failures: readonly string[]): string {
  return failures.map((failure) => `- **FAILED:** ${failure.split('\n')[0] ?? ''}`).join('\n');
}

function checksTable(checks: readonly Check[]): string {
  const rows = checks.map((check) => [check.title, measuredText(check), limitText(check), resultText(check)]);
  return rows.length === 0 ? '' : table(['figure', 'measured', 'limit', 'result'], rows).join('\n');
}

function measuredText(check: Check): string {
  if (verdictOf(check) === 'not measured') return '';
  const shown = check.value.toFixed(check.digits);
  return check.detail === undefined ? shown : `${shown} (${check.detail})`;
}

const limitText = ({ target }: Check): string => `${target.bound} ${target.limit}`;

const resultText = (check: Check): string =>
  failsRun(check) ? `**FAILED: ${verdictOf(check)}**` : verdictOf(check);

function joined(blocks: readonly string[]): string {
  const filled = blocks.map((block) => block.trim()).filter(Boolean);
  return `${filled.join('\n\n')}\n`;
}

const blocksOf = (page: string): string[] => page.split(/^(?=## )/m);

/**
 * Returns the Markdown `page` with `section` in place of the section that has the same heading. If the page has no such
 * heading, `section` is appended.
 */
export function withSection(page: string, section: string): string {
  const headingOf = (text: string): string => text.slice(0, text.indexOf('\n'));
  const blocks = blocksOf(page);
  const at = blocks.findIndex((block) => headingOf(block) === headingOf(section));
  blocks[at < 0 ? blocks.length : at] = section;
  return joined(blocks);
}

/**
 * Takes the text of gate.md (the report of pass/fail results), and removes the section of the benchmark `part` if it
 * only lists failed runs. A section that contains a table of results is kept.
 */
export function withoutFailuresSection(page: string, part: string): string {
  const isStale = (block: string): boolean => block.startsWith(`## ${part}\n`) && !/^\|/m.test(block);
  return joined(blocksOf(page).filter((block) => !isStale(block)));
}
