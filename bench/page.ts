/** The layout of the pages in results/: what a user wants to know first, and the limits and goals last. */
import { failsRun, verdictOf, type Check } from './limits';
import { factLines, table } from './markdown';
import type { Report, RunFacts } from './results';

const RULE = '../../docs/internals/benchmarks.md#limits-and-goals';

export function sectionOf(part: string, facts: RunFacts, { summary, details, checks }: Report): string {
  const isComplete = checks.every((check) => verdictOf(check) !== 'not measured');
  const opening = isComplete ? summary : ['A run failed, so some figures are missing.'];
  const blocks = [`## ${part}`, ...opening, factLines(facts).join('\n'), details.join('\n').trim()];
  return `${[...blocks, ...limitBlocks(checks)].join('\n\n')}\n`;
}

function limitBlocks(checks: readonly Check[]): string[] {
  if (checks.length === 0) return [];
  const headings = ['figure', 'measured', 'limit', 'goal', 'measured / goal', 'result'];
  return [
    '### Limits and goals',
    `A figure past its limit fails the run. A goal is what we aim for, and missing it does not. See [how limits are set](${RULE}).`,
    table(headings, checks.map(checkRow)).join('\n'),
  ];
}

function checkRow(check: Check): string[] {
  const { title, target, value, digits, detail } = check;
  const verdict = verdictOf(check);
  const bounds = [String(target.limit ?? 'none'), `${target.bound} ${target.goal}`];
  const result = failsRun(check) ? `**FAILED: ${verdict}**` : verdict;
  if (verdict === 'not measured') return [title, '', ...bounds, '', result];
  const shown = value.toFixed(digits);
  // The ratio uses the rounded value, so that it agrees with the rest of the row.
  const ratio = target.goal === 0 ? '' : (Number(shown) / target.goal).toFixed(2);
  return [title, detail === undefined ? shown : `${shown} (${detail})`, ...bounds, ratio, result];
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
