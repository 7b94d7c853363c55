import { savedReportOf } from '../../../bench/frame';
import { failsRun, verdictOf, type Check, type Target } from '../../../bench/limits';
import { sectionOf, withSection } from '../../../bench/page';
import type { RunFacts } from '../../../bench/results';

const TIME: Target = { bound: 'at most', limit: 100 };
const SPEED: Target = { bound: 'at least', limit: 0.5 };

const check = (target: Target, value: number): Check => ({ title: 'pause', target, value, digits: 0 });

describe('the verdict on a figure', () => {
  it.each([
    [TIME, 100, 'within limit', false],
    [TIME, 101, 'past limit', true],
    [SPEED, 0.5, 'within limit', false],
    [SPEED, 0.49, 'past limit', true],
    [TIME, NaN, 'not measured', true],
    [TIME, -Infinity, 'not measured', true],
    [SPEED, Infinity, 'not measured', true],
  ])('with the target %j and the value %d is "%s"', (target, value, verdict, isFailure) => {
    expect(verdictOf(check(target, value))).toBe(verdict);
    expect(failsRun(check(target, value))).toBe(isFailure);
  });

  it('fails a short run only if the figure is missing', () => {
    expect(failsRun({ ...check(TIME, 101), isTooShort: true })).toBe(false);
    expect(failsRun({ ...check(TIME, NaN), isTooShort: true })).toBe(true);
  });
});

describe('a page of results', () => {
  const facts: RunFacts = {
    date: '2026-01-01',
    commit: 'abc',
    command: 'npm run bench',
    tookMinutes: 1,
    machine: {
      cores: 2,
      processor: 'x',
      memoryGib: 1,
      system: 'Linux',
      node: '20',
      java: '17',
      loadBefore: [],
      loadAfter: [],
    },
  };
  const section = (part: string, value: number): string =>
    sectionOf(part, facts, {
      summary: [`It took ${value} ms.`],
      details: ['Method'],
      checks: [check(TIME, value)],
    });

  it('opens with the latest summary of each part, and ends with the limits', () => {
    const sections = [section('a', 10), section('b', 75), section('a', 20)];
    const page = sections.reduce(withSection, '# Title\n').replace(/ +/g, ' ');
    expect(page.split('\n## ')[0]).toBe('# Title\n\n- [a](#a): It took 20 ms.\n- [b](#b): It took 75 ms.\n');
    expect(page.split('\n').at(-2)).toBe('| pause | 75 | at most 100 | within limit |');
  });

  it.each([
    ['all limits of the gate', 'threads', false, [75, 101, NaN]],
    ['only the failed limits of a comparison', 'threads', true, [101, NaN]],
    ['all limits of a part that has no section in gate.md', 'regression', true, [75, 101, NaN]],
  ] as const)('keeps %s', (_, part, isCompared, kept) => {
    const checks = [75, 101, NaN].map((value) => check(TIME, value));
    const saved = savedReportOf(part, isCompared, { summary: [], details: [], checks });
    expect(saved.checks.map(({ value }) => value)).toEqual(kept);
  });

  it('says that a figure is missing', () => {
    expect(section('a', NaN)).toContain('**FAILED: not measured**');
    expect(section('a', NaN)).not.toContain('NaN');
  });
});
