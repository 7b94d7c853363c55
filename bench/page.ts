/** The layout of the pages in results/: what a user wants to know first, and the limits last. */
import { failsRun, verdictOf, type Check } from './limits';
import { cellSections, factLines, othersText, table } from './markdown';
import { hasRedRun, type CellResult, type Report, type RunFacts } from './results';

const RULE = '../../docs/internals/benchmarks.md#limits';

export function sectionOf(part: string, facts: RunFacts, { summary, details, checks }: Report): string {
  const isComplete = checks.every((check) => verdictOf(check) !== 'not measured');
  const opening = isComplete ? summary : ['A run failed, so some figures are missing.'];
  const blocks = [`## ${part}`, ...opening, factLines(facts).join('\n'), details.join('\n').trim()];
  return `${[...blocks, ...limitBlocks(checks)].filter(Boolean).join('\n\n')}\n`;
}

/** For a part that has run without the clients with which --compare compares it. Only a failure shows all figures. */
export function gateReport(checks: readonly Check[], cells: readonly CellResult[]): Report {
  const hasFailed = checks.some(failsRun) || cells.some(hasRedRun);
  const details =
    cells.length === 0 ? [] : [othersText(cells), '', ...(hasFailed ? cellSections(cells) : [])];
  return { summary: [hasFailed ? '**FAILED.**' : 'Passed.'], details, checks };
}

function limitBlocks(checks: readonly Check[]): string[] {
  if (checks.length === 0) return [];
  const headings = ['figure', 'measured', 'limit', 'result'];
  return [
    '### Limits',
    `A figure past its limit fails the run. See [how limits are set](${RULE}).`,
    table(headings, checks.map(checkRow)).join('\n'),
  ];
}

function checkRow(check: Check): string[] {
  const { title, target, value, digits, detail } = check;
  const verdict = verdictOf(check);
  const limit = `${target.bound} ${target.limit}`;
  const result = failsRun(check) ? `**FAILED: ${verdict}**` : verdict;
  if (verdict === 'not measured') return [title, '', limit, result];
  const shown = value.toFixed(digits);
  return [title, detail === undefined ? shown : `${shown} (${detail})`, limit, result];
}

/** Replaces or adds a section. Below its title, the page lists the first paragraph of each section. */
export function withSection(page: string, section: string): string {
  const firstLineOf = (text: string): string => text.slice(0, text.indexOf('\n'));
  const sections = page.split(/^(?=## )/m).slice(1);
  const at = sections.findIndex((one) => firstLineOf(one) === firstLineOf(section));
  sections[at < 0 ? sections.length : at] = section;
  const overview = sections.map((one) => {
    const name = firstLineOf(one).slice('## '.length);
    return `- [${name}](#${name}): ${one.split('\n\n')[1] ?? ''}`;
  });
  return `${[firstLineOf(page), overview.join('\n'), ...sections.map((one) => one.trim())].join('\n\n')}\n`;
}
