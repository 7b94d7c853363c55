import { failsRun, verdictOf, type Check, type Target } from '../../../bench/limits';
import { figuresSectionOf, printoutOf, withSection } from '../../../bench/page';
import type { Report } from '../../../bench/results';
import { savedSectionsOf } from '../../../bench/SavedPages';
import { FACTS } from './support/facts';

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
  const report = (value: number): Report => ({
    summary: ['Summary'],
    details: ['Method'],
    raw: ['Each run'],
    checks: [check(TIME, value)],
  });
  const squeezed = (text = ''): string => text.replace(/ +/g, ' ');

  it('keeps its introduction, and only the latest section of each part', () => {
    const sections = ['## a\n\n10 ms\n', '## b\n\n75 ms\n', '## a\n\n20 ms\n'];
    expect(sections.reduce(withSection, '# Title\n\nIntroduction\n')).toBe(
      '# Title\n\nIntroduction\n\n## a\n\n20 ms\n\n## b\n\n75 ms\n',
    );
  });

  it.each([
    ['threads', true, ['latest', 'gate']],
    ['threads', false, ['gate']],
    ['admin', false, ['costs', 'gate']],
    ['regression', false, ['gate']],
    ['jobs', false, ['costs', 'gate']],
  ] as const)('is written by "%s" (compared: %s) if it is one of %j', (part, isCompared, pages) => {
    expect([...savedSectionsOf(part, isCompared, FACTS, report(75)).keys()]).toEqual(pages);
  });

  it('has either the figures or each measured value beside its limit, and raw figures are only printed', () => {
    const saved = savedSectionsOf('admin', false, FACTS, report(75));
    expect(saved.get('costs')).toMatch(/^## admin\n\nSummary\n\nMeasured .*\n\nMethod\n$/s);
    expect(squeezed(saved.get('gate'))).toMatch(
      /^## admin\n\nMeasured .*\| pause \| 75 \| at most 100 \| within limit \|\n$/s,
    );
    expect(saved.get('gate')).not.toMatch(/Summary|Method|Each run/);
    expect(squeezed(printoutOf('admin', FACTS, report(75)))).toMatch(
      /Summary.*Method.*Each run.*\| pause \| 75 \| at most 100 \| within limit \|\n$/s,
    );
  });

  it('says that a figure is missing', () => {
    expect(figuresSectionOf('a', FACTS, report(NaN))).toContain('some figures are missing');
    expect(printoutOf('a', FACTS, report(NaN))).toContain('**FAILED: not measured**');
    expect(printoutOf('a', FACTS, report(NaN))).not.toContain('NaN');
  });
});
